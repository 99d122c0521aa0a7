"""What the nodes are, from what they answer."""

import json
import ssl

import pytest

from confman_tui.clients.discovery.detection import find_system
from confman_tui.clients.discovery.diagnosis import diagnose
from confman_tui.clients.tls import plain_context
from confman_tui.core.errors import ClusterError
from confman_tui.systems import CONFMAN, SYSTEMS
from tests.support.odd_servers import answering, free_port, http

ETCD = SYSTEMS["etcd"]
TLS: ssl.SSLContext = plain_context()
STATUS = {"header": {"member_id": "7", "raft_term": "3"}, "version": "3.5.16", "leader": "7", "raftTerm": "3"}
REDIRECT = b"HTTP/1.1 307 Moved\r\nLocation: http://127.0.0.1:1/\r\nContent-Length: 0\r\n\r\n"


def etcd(request):
    assert b"Authorization" not in request
    asked = request.startswith(b"POST /v3/maintenance/status")
    return http(200, json.dumps(STATUS)) if asked else http(404, '{"code":5,"message":"Not Found"}')


@pytest.mark.heavy
async def test_one_answer_is_enough():
    async with answering(etcd) as node, answering(lambda request: None) as silent:
        nodes = (f"http://127.0.0.1:{free_port()}", silent.url, node.url)
        found = await find_system(nodes, TLS)
    assert found is not None
    assert (found.system, found.version) == (ETCD, "3.5.16")


async def test_a_node_that_requires_a_login_is_still_detected():
    async with answering(http(401, '{"code":16,"message":"etcdserver: invalid auth token"}')) as node:
        found = await find_system((node.url,), TLS, (ETCD,))
    assert found is not None
    assert found.version == ""


async def test_a_bare_500_is_no_sign_of_another_system():
    async with answering(http(500, "")) as node:
        assert await diagnose(node.url, TLS, CONFMAN) is None


async def test_silent_nodes_detect_no_system():
    assert await find_system((f"http://127.0.0.1:{free_port()}",), TLS) is None


async def test_an_unknown_server_is_reported_with_requests_and_responses():
    async with answering(http(404, "<html>nginx</html>")) as node:
        with pytest.raises(ClusterError) as of_both:
            await find_system((node.url,), TLS, (CONFMAN, ETCD))
        with pytest.raises(ClusterError, match="is not Confman: GET /health/ready answers 404"):
            await find_system((node.url,), TLS, (CONFMAN,))
    assert str(of_both.value) == (
        f"{node.url} is neither Confman nor etcd: GET /health/ready answers 404 with '<html>nginx</html>'; "
        "POST /v3/maintenance/status answers 404 with '<html>nginx</html>'"
    )


async def test_a_vault_standby_that_redirects_other_systems_requests_is_vault():
    def standby(request):
        if request.startswith(b"GET /v1/sys/"):
            return http(200, '{"ha_enabled":true,"is_self":false,"version":"2.0.1"}')
        return REDIRECT if request.startswith(b"GET /v1/") else http(404, '{"errors":[]}')

    async with answering(standby) as node:
        assert (await find_system((node.url,), TLS)).system is SYSTEMS["vault"]


@pytest.mark.parametrize("response", [REDIRECT, http(403, "Forbidden"), http(500, "oops")], ids=["307", "403", "500"])
async def test_a_response_that_any_server_could_give_identifies_none(response):
    async with answering(response) as node:
        with pytest.raises(ClusterError, match="is neither Confman" if response is REDIRECT else "does not show which"):
            await find_system((node.url,), TLS)
