"""Chooses the transport for a protocol."""

from __future__ import annotations

import ssl

from confman_tui.clients.light_transport import LightTransport
from confman_tui.systems.interface import GRPC


def transport_for(protocol: str, tls: ssl.SSLContext) -> LightTransport:
    if protocol != GRPC:
        return LightTransport(tls)
    from confman_tui.clients.grpc.transport import GrpcTransport  # only now: protobuf costs each process memory

    return GrpcTransport(tls)
