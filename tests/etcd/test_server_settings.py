"""etcd with other settings than its defaults."""

import json
import subprocess
from contextlib import contextmanager

import httpx
import pytest

from confman_tui.launch.etcd import EtcdCluster
from tests.support.etcd_members import STEADY_MS
from tests.support.hosted_program import hosted, run_hosted
from tests.support.needed_programs import skip_on_etcd_3_4
from tests.support.server_ports import server_port
from tests.support.waiting import wait_for

pytestmark = pytest.mark.etcd
HEADLESS = ["--headless", "--tier", "small"]
WRITE = [*HEADLESS, "--scenario", "write-1u"]


class Etcd(EtcdCluster):
    def __init__(self, nodes, options):
        super().__init__(nodes, election_timeout_ms=STEADY_MS if nodes > 1 else (500, 1000))
        self._more = options

    def _etcd_flags(self, node):
        more = {name: value(node) if callable(value) else value for name, value in self._more.items()}
        return super()._etcd_flags(node) | more

    @property
    def flags(self):
        return ["--nodes", ",".join(self.urls)]


def post(url, path, token="", **body):
    def attempt():
        try:
            headers = {"Authorization": token} if token else {}
            return httpx.post(f"{url}/v3/{path}", json=body, headers=headers, trust_env=False).raise_for_status().json()
        except httpx.HTTPError:
            return None

    return wait_for(attempt, path)


@contextmanager
def etcd(options):
    with Etcd(1, options) as cluster:
        post(cluster.urls[0], "kv/range", key="AA==")
        yield cluster


def test_a_disabled_quota_is_no_limit(tmp_path):
    flags = [*WRITE, "--payload", "100KB", "--duration", "2h", "--yes"]
    with etcd({"quota-backend-bytes": -1}) as cluster, hosted([*flags, *cluster.flags], tmp_path) as program:
        program.wait_said(" started")
    assert "quota" not in program.said()


def test_lowered_limits_make_batches_smaller(tmp_path):
    with etcd({"max-txn-ops": 8, "max-request-bytes": 6000}) as cluster:
        done = run_hosted([*WRITE, "--duration", "1", *cluster.flags], tmp_path)
    assert done.returncode == 0, done.stderr


def test_the_server_decides_on_large_values(tmp_path):
    workload = tmp_path / "large.toml"
    with etcd({"max-request-bytes": 2_500_000}) as cluster:
        for size, protocol in (("3MB", "http"), ("20MB", "grpc")):
            workload.write_text(f'users = 1\nkeys = 2\nvalue_size = "{size}"\n[operations]\nput = 1\n')
            large = [*HEADLESS, "--workload", str(workload), "--duration", "1", *cluster.flags]
            refused = run_hosted([*large, "--protocol", protocol], tmp_path)
            assert (refused.returncode, "--max-request-bytes" in refused.stderr) == (2, True), refused.stderr
        assert post(cluster.urls[0], "kv/range", key="AA==")["header"]["revision"] == "1"
        workload.write_text('users = 1\nkeys = 2\nvalue_size = "2MB"\nthink_time = "200ms"\n[operations]\nput = 1\n')
        done = run_hosted(large, tmp_path)
    assert done.returncode == 0, done.stderr


def test_discovery_from_a_port_that_serves_only_http(tmp_path):
    skip_on_etcd_3_4("has no --listen-client-http-urls")
    http_urls = {}
    options = {
        "listen-client-http-urls": lambda node: http_urls.setdefault(node.name, f"http://127.0.0.1:{server_port()}")
    }
    with Etcd(3, options) as cluster:
        for url in http_urls.values():
            post(url, "kv/range", key="AA==")
        done = run_hosted(["status", "--nodes", url, "--discover", "--json"], tmp_path)
        assert done.returncode == 0, done.stderr + done.stdout
        assert {member["endpoint"] for member in json.loads(done.stdout)["members"]} == set(cluster.urls)
        refused = run_hosted(["status", "--nodes", url, "--discover", "--protocol", "http"], tmp_path)
        assert "does not serve http" in refused.stderr


@pytest.mark.parametrize("scenario", ["watch-10u", "lease-10u"])
def test_streams_pass_a_grpc_proxy(tmp_path, scenario):
    address = f"127.0.0.1:{server_port()}"
    with etcd({}) as cluster:
        command = ["etcd", "grpc-proxy", "start", "--endpoints", cluster.urls[0].removeprefix("http://")]
        command += ["--listen-addr", address, "--advertise-client-url", address, "--data-dir", str(tmp_path / "proxy")]
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as proxy:
            try:
                wait_for(lambda: run_hosted(["status", "--nodes", address], tmp_path).stdout, "the proxy")
                done = run_hosted(
                    [*HEADLESS, "--duration", "2", "--scenario", scenario, "--users", "2", "--nodes", address], tmp_path
                )
            finally:
                proxy.kill()
    assert done.returncode == 0, done.stderr


@pytest.mark.alone
def test_a_change_of_roles_outdates_tokens_without_harm(tmp_path):
    (key := tmp_path / "jwt.key").write_text("a shared secret")
    with etcd({"auth-token": f"jwt,priv-key={key},sign-method=HS256", "bcrypt-cost": 4}) as cluster:
        (url,), root = cluster.urls, {"name": "root", "password": "root"}
        post(url, "auth/role/add", name="root")
        post(url, "auth/user/add", **root)
        post(url, "auth/user/grant", user="root", role="root")
        post(url, "auth/enable")
        arguments = [*WRITE, "--duration", "2", "--user", "root", "--protocol", "http", *cluster.flags]
        with hosted(arguments, tmp_path, CONFMAN_BENCH_PASSWORD="root") as program:
            program.wait_said(" started")
            post(url, "auth/role/add", post(url, "auth/authenticate", **root)["token"], name="another")
            assert program.wait_end() == 0, program.said()
        token = post(url, "auth/authenticate", **root)["token"]
        assert "count" not in post(url, "kv/range", token, key="AA==", range_end="AA==")
    assert "no write downtime" in program.printed()
