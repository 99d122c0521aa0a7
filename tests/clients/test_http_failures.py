"""What a failed request says about its node."""

import asyncio
import socket
import ssl
import struct

import httpx
import pytest

from confman_tui.clients.grpc.transport import GrpcTransport
from confman_tui.clients.http_failures import classify
from confman_tui.clients.light_transport import LightTransport
from confman_tui.clients.poll_kind import PollKind


@pytest.mark.parametrize("transport", [LightTransport, GrpcTransport])
async def test_a_node_that_dies_while_we_connect_is_down_and_not_a_foreign_service(transport):
    async def die(reader, writer):
        await reader.read(1)
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        writer.transport.abort()

    async with (
        await asyncio.start_server(die, "127.0.0.1") as server,
        httpx.AsyncClient(transport=transport(ssl.create_default_context())) as client,
    ):
        with pytest.raises(httpx.ConnectError) as failure:
            await client.post(f"https://127.0.0.1:{server.sockets[0].getsockname()[1]}/v3/kv/put", content=b"{}")
    assert classify(failure.value) == (PollKind.RESET, "connection reset")
