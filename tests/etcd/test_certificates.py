"""Certificates that have expired or soon will, and other bad endpoints."""

import json
import subprocess
from datetime import UTC, datetime, timedelta

import pytest
import trustme

from confman_tui.launch.etcd import EtcdCluster
from tests.support.etcd_members import STEADY_MS
from tests.support.hosted_program import run_hosted
from tests.support.waiting import wait_for

pytestmark = pytest.mark.etcd


class TlsEtcd(EtcdCluster):
    """Its members' certificates are valid for another 15, 13 and -1 days."""

    def __init__(self, folder):
        super().__init__(election_timeout_ms=STEADY_MS)
        self.ca_file, self._key, self._files = folder / "ca.pem", folder / "ca.key", folder
        command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 5 -subj /CN=ca -addext"
        files = ["-keyout", self._key, "-out", self.ca_file]
        subprocess.run([*command.split(), "keyUsage=keyCertSign", *files], check=True, capture_output=True)
        self._ca = trustme.CA.from_pem(self.ca_file.read_bytes(), self._key.read_bytes())
        self._days = iter((15, 13, -1))

    @property
    def urls(self):
        return tuple(url.replace("http:", "https:") for url in super().urls)

    def certificate(self, days):
        issued = self._ca.issue_cert("127.0.0.1", not_after=datetime.now(UTC) + timedelta(days))
        issued.private_key_and_cert_chain_pem.write_to_path(path := self._files / f"{days}.pem")
        return str(path)

    def _etcd_flags(self, node):
        own = self.certificate(next(self._days))
        tls = {"trusted-ca-file": self.ca_file, "cert-file": own, "key-file": own, "client-cert-auth": "true"}
        return super()._etcd_flags(node) | tls

    def flags(self, client_days, urls):
        return ["--nodes", ",".join(urls), "--ca-file", str(self.ca_file), "--cert", self.certificate(client_days)]


@pytest.fixture(scope="module")
def etcd(tmp_path_factory):
    with TlsEtcd(home := tmp_path_factory.mktemp("tls")) as cluster:
        wait_for(lambda: run_hosted(["status", *cluster.flags(100, cluster.urls[:2])], home).returncode == 0)
        yield cluster


def expiring(status):
    return {finding["subject"] for finding in status["findings"] if finding["kind"] == "certificate_expiry"}


def test_what_expires_within_14_days_is_a_warning(etcd, tmp_path):
    done = run_hosted(["status", "--json", *etcd.flags(3, etcd.urls[:2])], tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    soon = {"the client certificate", "the CA certificate", f"the certificate of {etcd.urls[1]}"}
    assert expiring(json.loads(done.stdout)) == soon


def test_bad_endpoints_are_rows_of_the_status(etcd, tmp_path):
    status = json.loads(run_hosted(["status", "--json", *etcd.flags(100, etcd.urls)], tmp_path).stdout)
    errors = {member["endpoint"]: member["error"] for member in status["members"]}
    assert "expired" in errors.pop(etcd.urls[2])
    assert not any(errors.values())
    assert "the client certificate" not in expiring(status)
    refused = run_hosted(["--headless", *etcd.flags(100, etcd.urls)], tmp_path)
    assert (refused.returncode, "expired" in refused.stderr) == (3, True)


def test_an_expired_client_certificate_is_named(etcd, tmp_path):
    done = run_hosted(["status", *etcd.flags(-2, etcd.urls[:2])], tmp_path)
    assert done.returncode == 3
    assert "the client certificate has expired" in done.stderr
    assert "trusts" not in done.stderr
