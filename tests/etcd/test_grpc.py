"""gRPC on real etcd: the same results as through the gateway, and the whole program without one."""

import json
from base64 import b64encode
from contextlib import aclosing, contextmanager
from time import perf_counter

import httpx
import pytest
import trustme

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.discovery.protocols import etcd_protocols
from confman_tui.clients.errors import UnreachableError
from confman_tui.clients.tls import TlsOptions, make_context
from confman_tui.launch.etcd import EtcdCluster
from confman_tui.load.transport.failures import failure_from_error
from confman_tui.load.transport.grpc_client import GrpcClient
from confman_tui.load.transport.node_socket import ClientOptions
from confman_tui.systems.interface import Access, HttpRequest
from tests.support.etcd_members import STEADY_MS, etcd_members
from tests.support.hosted_program import run_hosted
from tests.support.needed_programs import skip_on_etcd_3_4
from tests.support.program import SUITE
from tests.support.server_ports import server_port
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.etcd
NO_GATEWAY = {"enable-grpc-gateway": "false"}


class Cluster(EtcdCluster):
    """With a folder it needs mutual TLS; the certificate's common name is ``root``."""

    def __init__(self, nodes, options, folder=None):
        super().__init__(nodes)
        self.options, self.tls, self.flags = {"bcrypt-cost": 4, **options}, None, []
        if folder is not None:
            authority, ca, pem = trustme.CA(), str(folder / "ca.pem"), str(folder / "root.pem")
            authority.cert_pem.write_to_path(ca)
            authority.issue_cert("127.0.0.1", common_name="root").private_key_and_cert_chain_pem.write_to_path(pem)
            self.options |= {"trusted-ca-file": ca, "cert-file": pem, "key-file": pem, "client-cert-auth": "true"}
            self.tls, self.flags = make_context(TlsOptions(ca, cert_file=pem)), ["--cacert", ca, "--cert", pem]

    @property
    def urls(self):
        return tuple(url.replace("http:", "https:") if self.tls else url for url in super().urls)

    def _etcd_flags(self, node):
        return {**super()._etcd_flags(node), **self.options}

    def succeeds(self, method, url, body=None):
        try:
            return httpx.request(method, url, json=body, verify=self.tls or False, trust_env=False).is_success
        except httpx.HTTPError:
            return False

    def wait_healthy(self):
        urls = [self.options.get("listen-client-http-urls", url) for url in self.urls]
        wait_for(lambda: all(self.succeeds("GET", f"{url}/health") for url in urls))

    def enable_users(self):
        calls = {"user/add": {"name": "root", "password": "s3cret"}, "user/grant": {"user": "root", "role": "root"}}
        for path, body in {**calls, "enable": {}}.items():
            assert self.succeeds("POST", f"{self.urls[0]}/v3/auth/{path}", body)

    def client(self, protocol):
        return ClusterClient("", tls=self.tls, timeout_s=20, connect_s=20, access=Access("etcd", protocol=protocol))

    def document(self, line, home, codes=(0,), **variables):
        arguments = [*line.split(), "--json", "--nodes", ",".join(self.urls), *self.flags]
        done = run_hosted(arguments, home, **variables)
        assert done.returncode in codes, done.stderr
        return json.loads(done.stdout)


@contextmanager
def running(nodes, options, folder=None):
    with Cluster(nodes, options, folder) as cluster:
        cluster.wait_healthy()
        yield cluster


@pytest.fixture(params=["plain", "mtls"])
def folder(request, tmp_path):
    """etcd serves gRPC with another HTTP/2 implementation on TLS ports."""
    return tmp_path if request.param == "mtls" else None


def post(path, **body):
    return HttpRequest("POST", f"/v3/{path}", json.dumps(body, default=lambda data: b64encode(data).decode()).encode())


async def test_responses_equal_those_of_the_gateway(folder):
    absent = {"key": b"n/0", "target": "CREATE", "create_revision": "0"}
    requests = (
        post("kv/range", key=b"n/", range_end=b"n0", limit=2),
        post("kv/range", key=b"missing"),
        post("kv/txn", compare=[absent], failure=[{"request_range": {"key": b"n/0", "keys_only": True}}]),
        post("kv/deleterange", key=b"missing"),
        post("kv/put", key=b""),
        post("kv/put", key=b"large", value=bytes(1_600_000)),
        post("lease/timetolive", ID="7"),
        post("lease/keepalive", ID="7"),
        post("lease/revoke", ID="7"),
        post("cluster/member/list"),
        post("maintenance/alarm", action="GET"),
    )
    with running(1, {}, folder) as cluster:
        (node,) = cluster.urls
        async with cluster.client("http") as http, cluster.client("grpc") as grpc:
            values = [f"{number:02}" * 30_000 for number in range(40)]
            for value in values:
                await grpc.put_entry(node, "n", value[:2], value)
            assert [entry.value async for entry in grpc.each_entry(node, "n")] == values
            await grpc.put_entry(node, "n", "0", "v" * 1_400_000)
            assert (await grpc.get_entry(node, "n", "0")).value == "v" * 1_400_000
            for request in requests:
                expected, actual = [await client.invoke(node, request, 2**23) for client in (http, grpc)]
                assert actual.outcome == expected.outcome, request.path
                assert actual.status != 200 or json.loads(actual.body) == json.loads(expected.body), request.path
            watch = post("watch", create_request={"key": b"n/0", "start_revision": 1})
            async with (
                aclosing(http.stream_lines(node, watch)) as expected,
                aclosing(grpc.stream_lines(node, watch)) as actual,
            ):
                for _ in ("created", "event"):
                    assert json.loads(await anext(actual)) == json.loads(await anext(expected))
                cluster.kill(node)
                with pytest.raises(UnreachableError):
                    await anext(actual)


def test_a_timeout_is_indeterminate_only_if_the_write_was_sent():
    client = GrpcClient(ClientOptions(10_000, DEADLINE_S, lambda: None))

    def put(timeout_s):
        try:
            return client.send_request(node, post("kv/put", key=b"k"), {}, perf_counter() + timeout_s).status_code
        except Exception as error:
            return failure_from_error(error).cause.name, failure_from_error(error).did_not_happen

    with running(1, {}) as cluster:
        (node,) = cluster.urls
        assert put(DEADLINE_S) == 200
        cluster.kill(node)
        cluster.restart(node)
        cluster.wait_healthy()
        assert put(DEADLINE_S) == 200, "the closed connection is noticed before sending"
        cluster.pause(node)
        assert wait_for(lambda: (result := put(0.3)) != 200 and result) == ("TIMEOUT", False)
        assert put(0.3) == ("TIMEOUT", True)
        cluster.resume(node)


def test_scenarios_and_status_without_a_gateway(tmp_path):
    flags = "--rate 20 --poll-timeout 2s --workers 1"
    with running(3, {**NO_GATEWAY, "election-timeout": STEADY_MS[0]}, tmp_path) as cluster:
        rows = cluster.document(f"--headless --duration 1s {flags}", tmp_path)["scenarios"]
        status = cluster.document("status", tmp_path, codes=(0, 14))  # a slow disk makes it degraded
    assert {row["name"]: (row["protocol"], row["failures"]) for row in rows} == dict.fromkeys(SUITE, ("grpc", 0))
    assert sorted(member["role"] for member in status["members"]) == ["follower", "follower", "leader"]
    for row in (row for row in rows if not row["name"].startswith("read")):
        assert row["verification"]["acknowledged"] > 0 == row["verification"]["lost"]


def test_a_user_is_known_by_certificate_or_by_tokens_that_expire(folder, tmp_path):
    (tmp_path / "key").write_text("signing key")
    with running(1, {"auth-token": f"jwt,priv-key={tmp_path / 'key'},sign-method=HS256,ttl=3s"}, folder) as cluster:
        cluster.enable_users()
        flags = "--duration 1s" if folder else "--duration 4s --protocol grpc --user root"
        variables = {} if folder else {"CONFMAN_BENCH_PASSWORD": "s3cret"}
        (row,) = cluster.document(f"--headless --scenario mixed-10u --rate 40 {flags}", tmp_path, **variables)[
            "scenarios"
        ]
    assert (row["protocol"], row["failures"], row["verification"]["lost"]) == ("grpc", 0, 0)


def test_auto_keeps_the_gateway_for_the_default_scenarios_only(tmp_path):
    with running(1, {}) as cluster:
        rows = cluster.document("--headless --scenario read-1u,cas-10u --rate 20 --duration 1s", tmp_path)["scenarios"]
    assert [row["protocol"] for row in rows] == ["http", "grpc"]


async def test_ports_with_only_one_protocol_are_told_apart():
    skip_on_etcd_3_4("has no --listen-client-http-urls")
    gateway = f"http://127.0.0.1:{server_port()}"
    with running(1, {"listen-client-http-urls": gateway}) as cluster:
        assert (await etcd_protocols(cluster.urls, None)).unsupported == {"http": cluster.urls[0]}
        assert (await etcd_protocols([gateway], None)).unsupported == {"grpc": gateway}
    with etcd_members(1) as cluster:
        assert (await etcd_protocols([cluster.members[0].peer_url], None)).version is None
