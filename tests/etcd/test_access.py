"""Nodes that want a certificate and a user."""

import json
import re
import ssl
from base64 import b64encode
from functools import partial
from http.client import HTTPSConnection

import pytest

from confman_tui.launch.etcd import EtcdCluster
from tests.support.etcd_members import STEADY_MS
from tests.support.hosted_program import run_hosted
from tests.support.pages import says_nothing_was_lost
from tests.support.program import run
from tests.support.tls_cluster import Authority
from tests.support.waiting import wait_for

pytestmark = pytest.mark.etcd
RUN = ["--headless", "--scenario", "mixed-10u", "--rate", "20", "--duration", "4s"]


class GuardedCluster(EtcdCluster):
    """Its clients need a certificate of this authority, and a name."""

    def __init__(self, authority, nodes=3):
        super().__init__(nodes, election_timeout_ms=STEADY_MS)
        self._authority = authority
        self.certificate = authority.issue()

    @property
    def urls(self):
        return tuple(url.replace("http:", "https:") for url in super().urls)

    @property
    def flags(self):
        return ["--nodes", ",".join(self.urls), "--ca-file", str(self._authority.file)]

    def _etcd_flags(self, node):
        given = {"trusted-ca-file": self._authority.file, "cert-file": self.certificate, "key-file": self.certificate}
        # unlike simple tokens, these expire while they are in use
        tokens = {"auth-token": f"jwt,priv-key={self.certificate},sign-method=HS256,ttl=3s", "bcrypt-cost": 4}
        return {**super()._etcd_flags(node), **given, **tokens, "client-cert-auth": "true"}

    def post(self, path, **body):
        """Whether a node did it."""
        context = ssl.create_default_context(cafile=str(self._authority.file))
        context.load_cert_chain(self.certificate)
        connection = HTTPSConnection("127.0.0.1", self._ports[0], timeout=10, context=context)
        try:
            connection.request("POST", f"/v3/auth/{path}", json.dumps(body), {"Content-Type": "application/json"})
            return connection.getresponse().status == 200
        except OSError:
            return False
        finally:
            connection.close()

    def want_users(self):
        """From now on; ``bench`` may read and write keys that begin with ``bench-``, and no others."""
        wait_for(partial(self.post, "role/add", name="bench"), "a leader")
        keys = {"key": b64encode(b"bench-").decode(), "range_end": b64encode(b"bench.").decode()}
        assert self.post("role/grant", name="bench", perm={"permType": "READWRITE", **keys})
        for user in ("root", "bench"):
            assert self.post("user/add", name=user, password=f"secret of {user}")
            assert self.post("user/grant", user=user, role=user)
        assert self.post("enable")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with GuardedCluster(Authority(tmp_path_factory.mktemp("tls"))) as started:
        started.want_users()
        yield started


def test_a_user_with_a_certificate_measures_although_tokens_expire_and_the_password_is_not_shown(cluster, tmp_path):
    flags = [*cluster.flags, "--cert", str(cluster.certificate), "--user", "bench"]
    done = run([*RUN, *flags], tmp_path, CONFMAN_BENCH_PASSWORD="secret of bench")
    assert done.returncode == 0, done.stderr
    assert says_nothing_was_lost(done.stdout)
    assert "requests failed" not in done.stdout
    assert "secret of" not in done.stdout + done.stderr


def test_a_missing_certificate_is_named(cluster, tmp_path):
    refused = run_hosted([*RUN, *cluster.flags], tmp_path)
    assert refused.returncode == 3, refused.stderr
    assert "certificate" in refused.stderr.splitlines()[-1]


def test_a_wrong_password_is_named(cluster, tmp_path):
    flags = [*cluster.flags, "--cert", str(cluster.certificate), "--user", "bench"]
    refused = run_hosted([*RUN, *flags], tmp_path, CONFMAN_BENCH_PASSWORD="another")
    assert refused.returncode == 3, refused.stderr
    assert "authentication failed" in refused.stderr.splitlines()[-1]


@pytest.mark.parametrize("protocol", ["http", "grpc"])
def test_our_requests_make_etcd_log_no_error(protocol, tmp_path):
    with GuardedCluster(Authority(tmp_path), nodes=1) as cluster:
        cluster.want_users()
        (log,) = (folder / "node.log" for folder in cluster.node_folders.values())
        before = len(log.read_text())
        flags = [*cluster.flags, "--cert", str(cluster.certificate), "--user", "root", "--protocol", protocol]
        for command in (["status"], [*RUN[:-1], "1s"]):
            done = run_hosted([*command, *flags], tmp_path, CONFMAN_BENCH_PASSWORD="secret of root")
            assert done.returncode == 0, done.stdout + done.stderr
        assert re.findall(r'.*(?:"level":"error"| E \| ).*', log.read_text()[before:]) == []
