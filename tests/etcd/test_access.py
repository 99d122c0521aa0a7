"""Nodes that want a certificate and a user."""

import json
import ssl
from base64 import b64encode
from functools import partial
from http.client import HTTPSConnection

import pytest

from confman_tui.launch.etcd import EtcdCluster
from tests.support.etcd_members import STEADY_MS
from tests.support.pages import says_nothing_was_lost
from tests.support.program import run
from tests.support.tls_cluster import Authority
from tests.support.waiting import wait_for

pytestmark = pytest.mark.etcd


class GuardedCluster(EtcdCluster):
    """Its clients need a certificate of this authority, and a name."""

    def __init__(self, authority):
        super().__init__(election_timeout_ms=STEADY_MS)
        self._authority = authority
        self.certificate = authority.issue()

    @property
    def urls(self):
        return tuple(url.replace("http:", "https:") for url in super().urls)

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


def test_a_user_with_a_certificate_may_measure_and_others_are_told_what_is_missing(tmp_path):
    authority = Authority(tmp_path)
    with GuardedCluster(authority) as cluster:
        cluster.want_users()
        flags = ["--headless", "--scenario", "mixed-10u", "--duration", "5s", "--nodes", ",".join(cluster.urls)]
        trusted = [*flags, "--ca-file", str(authority.file)]
        known = [*trusted, "--cert", str(cluster.certificate)]
        done = run([*known, "--user", "bench"], tmp_path, CONFMAN_BENCH_PASSWORD="secret of bench")
        assert done.returncode == 0, done.stderr
        assert says_nothing_was_lost(done.stdout)
        assert "requests failed" not in done.stdout, "although its token expired"
        assert "secret of" not in done.stdout + done.stderr
        for arguments, password, words in (
            (trusted, "", "certificate"),
            ([*known, "--user", "bench"], "another", "authentication failed"),
        ):
            refused = run(arguments, tmp_path, CONFMAN_BENCH_PASSWORD=password)
            assert refused.returncode == 3, refused.stderr
            assert words in refused.stderr.splitlines()[-1]
