"""The observer's HTTP transport against real sockets: kept connections, all ways to end a body, and broken answers."""

import asyncio
import socket
from contextlib import asynccontextmanager

import httpx
import pytest

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.light_transport import MAX_BODY_BYTES, MAX_FRAMING_BYTES, LightTransport
from confman_tui.clients.tls import plain_context
from confman_tui.systems.interface import HttpRequest
from tests.support.waiting import DEADLINE_S, until

OK = b"HTTP/1.1 200 OK\r\n"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n"
WHOLE = OK + b"Content-Length: 2\r\n\r\nhi"


class Server:
    """Answers each request with the next of these texts, and closes the connection after those in `closing`."""

    def __init__(self, *answers, closing=()):
        self._answers = list(answers)
        self._closing = closing
        self.connections = 0
        self.ended = 0
        """Connections that are over, on whichever side."""
        self.requests: list[bytes] = []

    async def serve(self, reader, writer):
        self.connections += 1
        try:
            while head := await reader.readuntil(b"\r\n\r\n"):
                number = len(self.requests)
                self.requests.append(head)
                writer.write(self._answers[number])
                await writer.drain()
                if number in self._closing:
                    break
        except asyncio.IncompleteReadError, ConnectionError:
            pass
        finally:
            self.ended += 1
            writer.close()


@asynccontextmanager
async def asking(server, host="127.0.0.1"):
    listening = await asyncio.start_server(server.serve, host, 0)
    port = listening.sockets[0].getsockname()[1]
    transport = LightTransport(plain_context())
    try:
        named = f"[{host}]" if ":" in host else host
        yield transport, httpx.Request("GET", f"http://{named}:{port}/health/ready?a=b%20c")
    finally:
        await transport.aclose()
        listening.close()


async def body_of(transport, request):
    response = await transport.handle_async_request(request)
    assert response.status_code == 200
    return b"".join(response.iter_raw())


async def test_a_connection_is_kept_and_replaced_when_the_server_closes_it():
    chunked = OK + b"Transfer-Encoding: chunked\r\n\r\n1\r\nh\r\n1\r\ni\r\n0\r\n\r\n"
    closing = OK + b"Content-Length: 2\r\nConnection: close\r\n\r\nhi"
    interim = b"HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\n" + WHOLE
    server = Server(WHOLE, chunked, interim, closing, OK + b"\r\nhi", WHOLE, closing=(3, 4))
    async with asking(server) as (transport, request):
        assert [await body_of(transport, request) for _ in range(6)] == [b"hi"] * 6
    assert server.connections == 3, "the fourth and the fifth answer end their connections"
    assert server.requests[0].startswith(b"GET /health/ready?a=b%20c HTTP/1.1\r\nHost: 127.0.0.1:")


async def test_requests_at_one_time_have_connections_of_their_own():
    server = Server(*[WHOLE] * 8)
    async with asking(server) as (transport, request):
        for _ in range(2):
            assert await asyncio.gather(*(body_of(transport, request) for _ in range(4))) == [b"hi"] * 4
    assert server.connections == 4


async def test_the_answer_to_a_request_that_was_given_up_is_not_taken_for_the_next_ones():
    server = Server(b"", OK + b"Content-Length: 3\r\n\r\nnew")
    async with asking(server) as (transport, request):
        given_up = asyncio.create_task(body_of(transport, request))
        await until(lambda: server.requests, "it was sent")
        given_up.cancel()
        assert await body_of(transport, request) == b"new"
    assert server.connections == 2


@pytest.mark.parametrize(
    ("answer", "error", "words"),
    [
        (b"", httpx.RemoteProtocolError, "disconnected"),
        (OK + b"Content-Length: 9\r\n\r\nhi", httpx.RemoteProtocolError, "closed connection"),
        (b"SSH-2.0-OpenSSH_9.6\r\n", httpx.RemoteProtocolError, "Expected HTTP/"),
        (b"HTTP/1.1 000 X\r\nContent-Length: 2\r\n\r\nhi", httpx.RemoteProtocolError, "status 0"),
        (
            b"HTTP/1.1 101 X\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n",
            httpx.RemoteProtocolError,
            "switches protocols",
        ),
    ],
)
async def test_a_broken_answer_is_an_error_of_httpx(answer, error, words):
    async with asking(Server(answer, closing=(0,))) as (transport, request):
        with pytest.raises(error, match=words):
            await transport.handle_async_request(request)


@pytest.mark.parametrize(
    ("begin", "more"),
    [
        (OK + b"X: ", b"x"),
        (OK, b"X: x\r\n"),
        (b"", b"HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\n"),
        (CHUNKED + b"1;x=", b"x"),
        (CHUNKED, b"1\r\nx\r\n"),
        (CHUNKED + b"0\r\n", b"X: x\r\n"),
        (CHUNKED + b"0\r\nX: ", b"x"),
    ],
    ids=["header", "headers", "interim answers", "chunk", "tiny chunks", "trailers", "trailer"],
)
async def test_headers_and_chunk_framing_have_a_size_limit(begin, more):
    """Endless trailers took 580 MB within a poll's deadline, and held up the polls of the other nodes."""
    server = Server(begin + more * (2 * MAX_FRAMING_BYTES // len(more)))
    async with asking(server) as (transport, request), asyncio.timeout(DEADLINE_S):
        with pytest.raises(httpx.RemoteProtocolError, match="endless headers or chunks"):
            await transport.handle_async_request(request)
        await until(lambda: server.ended, "the connection is closed")


async def test_a_connection_with_more_answers_than_requests_is_closed():
    server = Server(WHOLE + WHOLE, WHOLE)
    async with asking(server) as (transport, request):
        assert await body_of(transport, request) == b"hi"
        await until(lambda: server.ended, "the first connection is closed")
        assert await body_of(transport, request) == b"hi"
    assert server.connections == 2


async def test_an_attempt_to_connect_that_is_given_up_leaves_no_connection():
    """The node accepts the connection, but says nothing in TLS."""
    server = Server()
    async with asking(server) as (transport, request):
        silent = httpx.Request("GET", request.url.copy_with(scheme="https"), extensions={"timeout": {"connect": 0.2}})
        with pytest.raises(httpx.ConnectTimeout):
            await transport.handle_async_request(silent)
        await until(lambda: server.ended == server.connections, "it is closed")


@pytest.mark.linux
async def test_a_silent_address_of_a_node_is_passed_over_next_time(monkeypatch):
    """Also while another node, which is down, is asked in turn with it."""
    with socket.create_server(("127.0.0.2", 0), backlog=0) as full, socket.socket() as first, socket.socket() as second:
        for waiting in (first, second):  # the kernel ignores further ones
            waiting.setblocking(False)
            waiting.connect_ex(full.getsockname())
        server = Server(WHOLE)
        listening = await asyncio.start_server(server.serve, "127.0.0.1", full.getsockname()[1])
        found = [(socket.AF_INET, socket.SOCK_STREAM, 6, "", (host, 0)) for host in ("127.0.0.2", "127.0.0.1")]
        monkeypatch.setattr(socket, "getaddrinfo", lambda host, *_, **__: found if host == "node" else found[1:])
        transport = LightTransport(plain_context())
        request = httpx.Request(
            "GET", f"http://node:{full.getsockname()[1]}/", extensions={"timeout": {"connect": 0.2}}
        )
        down = httpx.Request("GET", "http://down:1/")
        with pytest.raises(httpx.ConnectTimeout):
            await transport.handle_async_request(request)
        with pytest.raises(httpx.ConnectError):
            await transport.handle_async_request(down)
        assert await body_of(transport, request) == b"hi"
        await transport.aclose()
        listening.close()


@pytest.mark.linux
@pytest.mark.parametrize("light", [True, False])
async def test_a_clients_timeout_covers_a_connection_whose_first_packet_is_dropped(light):
    with socket.create_server(("127.0.0.1", 0), backlog=0) as full:
        socket.create_connection(full.getsockname()).close()  # it fills the queue until it is accepted
        async with ClusterClient("", timeout_s=DEADLINE_S, connect_s=0.01, light=light) as client:
            node = f"http://127.0.0.1:{full.getsockname()[1]}"
            sending = asyncio.ensure_future(client.invoke(node, HttpRequest("GET", "/"), 100))
            await asyncio.wait([sending], timeout=0.2)
            async with await asyncio.start_server(Server(WHOLE).serve, sock=full):
                assert (await sending).body == b"hi"
                await client.aclose()


async def test_an_ipv6_address_is_asked_under_its_name():
    if not socket.has_dualstack_ipv6():
        pytest.skip("this machine has no IPv6")
    server = Server(WHOLE)
    async with asking(server, "::1") as (transport, request):
        assert await body_of(transport, request) == b"hi"
    assert f"\r\nHost: [::1]:{request.url.port}\r\n".encode() in server.requests[0]


async def test_a_body_is_read_little_further_than_its_bound():
    endless = OK + b"Content-Length: 99999999\r\n\r\n" + b"x" * (3 * MAX_BODY_BYTES)
    async with asking(Server(endless)) as (transport, request):
        assert MAX_BODY_BYTES < len(await body_of(transport, request)) < 2 * MAX_BODY_BYTES


async def test_no_header_can_add_another():
    async with asking(Server()) as (transport, request):
        request.headers["X-Api-Key"] = "a\r\nX-Other: b"
        with pytest.raises(httpx.LocalProtocolError):
            await transport.handle_async_request(request)


async def test_a_port_where_nobody_listens_is_a_refused_connection():
    async with asking(Server()) as (transport, request):
        pass
    with pytest.raises(httpx.ConnectError) as caught:
        await transport.handle_async_request(request)
    assert isinstance(caught.value.__cause__, ConnectionRefusedError)
