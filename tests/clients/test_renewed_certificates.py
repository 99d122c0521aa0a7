"""Certificates that change while connections are open, over real TLS on a loop whose time is a value."""

import asyncio
import json
import ssl
from contextlib import asynccontextmanager, suppress

import httpx
import pytest

from confman_tui.clients.light_transport import LightTransport
from confman_tui.clients.poll_kind import PollKind
from confman_tui.clients.tls import TlsOptions, http2_context, make_context, why_files_unusable
from confman_tui.cluster.polling import Poller
from confman_tui.observer.connection_checks import ConnectionChecker
from confman_tui.systems.interface import HTTP
from tests.support.odd_servers import http
from tests.support.stepped_loop import run_stepped
from tests.support.tls_cluster import Authority

READY = json.dumps({"cluster": {"role": "leader", "leader": None, "term": 1}})


class Node:
    """A server that requires a client certificate, and whose own can be replaced."""

    def __init__(self, folder):
        self.authority = Authority(folder)
        self.context = self.authority.server_context()
        self.context.verify_mode = ssl.CERT_REQUIRED
        self.context.load_verify_locations(self.authority.file)
        self.context.set_alpn_protocols(["h2"])
        self.cert = folder / "client.pem"
        self.ca = folder / "trusted.pem"
        self.cert.write_bytes(self.authority.issue("client").read_bytes())
        self.ca.write_bytes(self.authority.file.read_bytes())
        self.response_to_new_clients = None
        self.response = http(200, READY)
        self.protocols = []

    def client_context(self):
        return make_context(TlsOptions(str(self.ca), cert_file=str(self.cert)))

    @asynccontextmanager
    async def serving(self):
        server = await asyncio.start_server(self._serve, "127.0.0.1", 0, ssl=self.context)
        try:
            yield f"https://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        finally:
            server.close()

    async def _serve(self, reader, writer):
        self.protocols.append(writer.get_extra_info("ssl_object").selected_alpn_protocol())
        own_response = self.response_to_new_clients
        with suppress(OSError, asyncio.IncompleteReadError, asyncio.CancelledError):
            while await reader.readuntil(b"\r\n\r\n"):
                writer.write(own_response or self.response)
        writer.transport.abort()


@pytest.fixture
def node(tmp_path):
    return Node(tmp_path)


async def is_served(url, context, make_transport=LightTransport):
    with suppress(httpx.TransportError, ssl.SSLError):
        async with httpx.AsyncClient(transport=make_transport(context)) as client:
            return (await client.get(url)).is_success
    return False


@pytest.mark.parametrize("make_transport", [LightTransport, lambda tls: httpx.AsyncHTTPTransport(verify=tls)])
async def test_each_connection_uses_the_files_as_they_are_now(node, tmp_path, make_transport):
    node.cert.write_bytes(node.authority.issue("client", expired=True).read_bytes())
    context = node.client_context()
    async with node.serving() as url:
        assert not await is_served(url, context, make_transport)
        node.cert.write_bytes(node.authority.issue("client").read_bytes())
        assert await is_served(url, context, make_transport)
        node.ca.write_bytes(Authority(tmp_path, "other").file.read_bytes())
        assert not await is_served(url, context, make_transport)


@pytest.mark.parametrize("file", ["cert", "ca"])
@pytest.mark.parametrize("kept_bytes", [None, 0, 300])
async def test_a_missing_or_half_written_file_leaves_the_earlier_one_in_use(node, file, kept_bytes):
    context = node.client_context()
    path = getattr(node, file)
    whole = path.read_bytes()
    path.unlink()
    if kept_bytes is not None:
        path.write_bytes(whole[:kept_bytes])
    async with node.serving() as url:
        assert await is_served(url, context)
    assert why_files_unusable(context)
    path.write_bytes(whole)
    assert not why_files_unusable(context)


async def test_a_renewed_context_still_offers_http2(node):
    context = http2_context(node.client_context())
    node.cert.write_bytes(node.authority.issue("client").read_bytes())
    async with node.serving() as url:
        assert await is_served(url, context)
    assert node.protocols == ["h2"]


def check_after(node, change, seconds=12):
    """Return the check of new connections, some seconds after a change that the polls' connection outlasts."""

    async def watch():
        polls = []
        context = node.client_context()
        async with node.serving() as url:
            clock = asyncio.get_running_loop().time
            poller = Poller([url], lambda poll: polls.append(checker.attach(poll)), poll_s=1, clock=clock, tls=context)
            checker = ConnectionChecker(poller, HTTP, context, 0.39)
            poller.start()
            await asyncio.sleep(1.5)
            change()
            await asyncio.sleep(seconds)
            await poller.stop()
            await checker.stop()
        assert {poll.kind for poll in polls} == {PollKind.ANSWER}
        return polls[-1].new_connections

    return run_stepped(watch())


@pytest.mark.heavy
def test_a_server_certificate_that_has_expired_is_noticed(node):
    check = check_after(node, lambda: node.context.load_cert_chain(node.authority.issue(expired=True)))
    assert "has expired" in check.error


@pytest.mark.heavy
@pytest.mark.parametrize("is_trusted", [False, True])
def test_a_server_certificate_of_another_ca_is_noticed_unless_the_ca_file_has_it(node, tmp_path, is_trusted):
    other = Authority(tmp_path, "other")

    def replace_certificate():
        node.context.load_cert_chain(other.issue())
        if is_trusted:
            node.ca.write_bytes(other.file.read_bytes())

    check = check_after(node, replace_certificate)
    assert check is None if is_trusted else "not trusted" in check.error


@pytest.mark.heavy
def test_files_that_stay_unusable_are_told_and_are_no_fault_of_the_node(node):
    check = check_after(node, lambda: node.cert.write_text(""), seconds=18)
    assert (check.error, "--cert" in check.not_checked) == ("", True)


@pytest.mark.heavy
@pytest.mark.parametrize("polls_get_it_too", [False, True])
def test_an_error_that_only_new_clients_get_is_noticed(node, polls_get_it_too):
    body = json.dumps({"cluster": {"role": "follower", "leader": None, "term": 1}})
    error = f"HTTP/1.1 503 X\r\nConnection: close\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
    check = check_after(
        node, lambda: setattr(node, "response" if polls_get_it_too else "response_to_new_clients", error)
    )
    assert check is None if polls_get_it_too else check.error.startswith("503")
