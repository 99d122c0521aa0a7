"""Connecting as an operator would, and leaving the cluster unharmed."""

import json
from base64 import b64encode
from contextlib import contextmanager

import httpx
import pytest
import trustme

from confman_tui.cli import make_local_cluster
from confman_tui.clients.discovery.diagnosis import diagnose
from confman_tui.clients.tls import TlsOptions, make_context, plain_context
from confman_tui.launch.etcd import EtcdCluster
from confman_tui.session.opening import open_cluster
from confman_tui.session.running import changes
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.session.session import Session
from confman_tui.systems import SYSTEMS
from tests.support.etcd_members import etcd_members
from tests.support.hosted_program import run_hosted
from tests.support.program import run
from tests.support.session_events import RecordedEvents, settings_for
from tests.support.waiting import wait_for

pytestmark = pytest.mark.etcd
WRITE = ["--headless", "--scenario", "write-1u", "--duration", "1"]
MB = 1024**2


def encoded(data):
    return b64encode(data).decode()


class OneMember(EtcdCluster):
    def __init__(self, options):
        super().__init__(1, election_timeout_ms=(300, 600))
        self.options = options

    @property
    def urls(self):
        return tuple(url.replace("http:", "https:") if "cert-file" in self.options else url for url in super().urls)

    def _etcd_flags(self, node):
        return {**super()._etcd_flags(node), "bcrypt-cost": 4, **self.options}


@contextmanager
def etcd(options=None, tls=None):
    """The URL of one member, and a function that calls its gateway."""
    with OneMember(options or {}) as cluster, httpx.Client(verify=tls or False, trust_env=False, timeout=20) as http:
        (url,) = cluster.urls

        def healthy():
            try:
                return http.get(f"{url}/health").is_success
            except httpx.HTTPError:
                return False

        wait_for(healthy)
        yield url, lambda path, **body: http.post(f"{url}/v3/{path}", json=body).raise_for_status().json()


def enable_users(call):
    call("auth/user/add", name="root", password="s3cret")
    call("auth/user/grant", user="root", role="root")
    call("auth/enable")


def test_a_reader_of_kubernetes_keys_connects_with_the_variables_of_etcdctl(tmp_path):
    with etcd() as (url, call):
        for key in (b"/registry/pods/default/a", b"/registry/clusterroles/system:node"):
            call("kv/put", key=encoded(key), value=encoded(b"k8s\0\xff\xfe"))
        call("auth/role/add", name="reader")
        call(
            "auth/role/grant", name="reader", perm={"key": encoded(b"/registry/"), "range_end": encoded(b"/registry0")}
        )
        call("auth/user/add", name="reader", password="s3cret")
        call("auth/user/grant", user="reader", role="reader")
        enable_users(call)
        address = url.removeprefix("http://")
        variables = {"ETCDCTL_ENDPOINTS": address, "ETCDCTL_USER": "reader:s3cret"}
        line = "--headless --scenario read-1u --rate 20 --duration 1 --json"
        line += " --read-only --namespace /registry/ --from-env"
        done = run(line.split(), tmp_path, **variables)
        unasked = run_hosted([*WRITE, "--endpoints", address], tmp_path, **variables)
    assert done.returncode == 0, done.stderr
    (scenario,) = json.loads(done.stdout)["scenarios"]
    assert scenario["requests"] > 0 == scenario["failures"]
    assert address in run_hosted(["runs"], tmp_path).stdout
    assert unasked.returncode == 3
    assert "user name is empty" in unasked.stderr
    assert "--from-env would use ETCDCTL_ENDPOINTS, ETCDCTL_USER" in unasked.stderr
    assert "s3cret" not in done.stdout + done.stderr + unasked.stderr


def test_a_gateway_that_is_off_is_named(tmp_path):
    with etcd({"enable-grpc-gateway": "false"}) as (url, _):
        done = run_hosted([*WRITE, "--nodes", url], tmp_path, CONFMAN_BENCH_PROTOCOL="http")
    assert done.returncode == 3
    assert "JSON gateway turned off" in done.stderr


def test_server_name_context_and_a_certificate_with_a_common_name(tmp_path):
    authority, ca, pem = trustme.CA(), tmp_path / "ca.pem", tmp_path / "both.pem"
    authority.cert_pem.write_to_path(ca)
    authority.issue_cert("etcd.test", common_name="root").private_key_and_cert_chain_pem.write_to_path(pem)
    options = {"trusted-ca-file": ca, "cert-file": pem, "key-file": pem, "client-cert-auth": "true"}
    with etcd(options, make_context(TlsOptions(str(ca), cert_file=str(pem), server_name="etcd.test"))) as (url, call):
        address = url.removeprefix("https://")
        (tmp_path / "c.toml").write_text(f"[contexts.lab]\nendpoints = '{address}'\ncacert = '{ca}'\ncert = '{pem}'")
        flags = [*WRITE, "--config", "c.toml", "--context", "lab", "--tls-server-name"]
        assert "expects TLS" in run_hosted([*WRITE, "--nodes", address], tmp_path).stderr
        assert "for another host" in run_hosted([*flags, "other.test"], tmp_path).stderr
        done = run_hosted([*flags, "etcd.test", "--threshold", "failures.count==0"], tmp_path)
        assert done.returncode == 0, done.stderr
        enable_users(call)
        variables = {"CONFMAN_BENCH_PASSWORD": "s3cret", "CONFMAN_BENCH_PROTOCOL": "http"}
        refused = run_hosted([*flags, "etcd.test", "--user", "root"], tmp_path, **variables)
    assert "lab" in run_hosted(["runs"], tmp_path).stdout.split()
    assert refused.returncode == 3
    assert "common name" in refused.stderr
    assert "password" not in refused.stderr.lower()


async def test_wrong_port_scheme_or_system_is_recognised():
    with etcd_members(1) as cluster:
        (member,) = cluster.members
        for node, words in (
            (member.peer_url, "is the peer port of etcd 3."),
            (member.url.replace("http:", "https:"), "serves plain HTTP"),
            (member.url, "is etcd, not Consul"),
        ):
            assert words in str(await diagnose(node, plain_context(), SYSTEMS["consul"]))


def test_a_correct_password_is_not_blamed_for_a_lost_quorum(tmp_path):
    with etcd_members(2) as cluster:
        left, gone = cluster.members
        enable_users(lambda path, **body: cluster.call(left, path, **body))
        gone.kill()
        flags = [*WRITE, "--nodes", left.url, "--user", "root", "--wait", "1s"]
        wait_for(lambda: "has_leader 0" in cluster.metrics_of(left))
        done = run_hosted(flags, tmp_path, CONFMAN_BENCH_PASSWORD="s3cret")
    assert done.returncode == 3
    assert "no leader" in done.stderr
    assert "password" not in done.stderr.lower()


def test_the_quota_goes_by_the_file_and_is_checked_before_the_first_write(tmp_path):
    with etcd({"quota-backend-bytes": 16 * MB}) as (url, call):
        while int(call("maintenance/status")["dbSize"]) < 12 * MB:
            revision = call("kv/put", key="YQ==", value=encoded(bytes(MB // 20)))["header"]["revision"]
        call("kv/compaction", revision=revision, physical=True)

        def pages_are_free():
            call("kv/put", key="Yg==")
            return int(call("maintenance/status")["dbSizeInUse"]) < 5 * MB

        wait_for(pages_are_free)
        before = call("maintenance/status")["header"]["revision"]
        done = run_hosted([*WRITE, "--nodes", url, "--payload", "50KB", "--no-metrics"], tmp_path)
        assert call("maintenance/status")["header"]["revision"] == before
    assert done.returncode == 2
    assert "defragment it, which frees" in done.stderr


def test_a_capacity_search_leaves_half_of_the_quota(tmp_path):
    with etcd({"quota-backend-bytes": 16 * MB}) as (url, call):
        trials = ["--rate", "5", "--payload", "8KB", "--step", "1", "--threshold", "write.p(99)<2s"]
        done = run_hosted(["capacity", "--nodes", url, *trials, "--json"], tmp_path)
        assert int(call("maintenance/status")["dbSize"]) < 9 * MB, "half of what the seeded data has left free"
    assert done.returncode == 0, done.stderr
    found = json.loads(done.stdout)["series"][0]["capacity"]
    assert found["at_least"]
    assert "quota" in found["cut_short"]


async def test_the_dashboard_writes_nothing_until_a_scenario_starts(tmp_path):
    with etcd_members(1) as cluster:
        settings = settings_for(cluster.urls[0], tmp_path, ("duration", "1"), ("probe", "10ms"), ("tier", "large"))
        events = RecordedEvents()
        session = Session(settings, events, make_local_cluster, interactive=True)
        try:
            await open_cluster(session)
            await changes.choose_tier(session, "small")
            await changes.reset_data(session)
            await events.until(lambda: session.cluster.monitor.monitoring_overhead().polls > 5)
            assert cluster.revision() == 1
            (result,) = await run_scenarios_in_turn(session, ["mixed-10u"])
        finally:
            await session.close()
        assert (result.tier, result.outcome.failures) == ("small", 0)
        assert cluster.revision() > 1
        assert cluster.key_count() == 0
