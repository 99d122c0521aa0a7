"""Finds out when the certificates of the client, the servers and their CAs expire."""

from __future__ import annotations

import asyncio
import re
import ssl
from base64 import b64decode
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

from confman_tui.clients.addresses import host_of, port_of
from confman_tui.clients.tls import TlsOptions, make_context
from confman_tui.core.errors import UsageError

CLIENT_CERTIFICATE = "the client certificate"
_TIMEOUT_S = 2.0
_PEM_CERTIFICATE_PATTERN = re.compile(rb"-BEGIN CERTIFICATE-+([^-]+)")
_DER_VALIDITY_PATTERN = re.compile(rb"(?s)\x30.(?:\x17\x0d|\x18\x0f)\d+Z(?:\x17\x0d(\d{12})|\x18\x0f(\d{14}))Z")
"""Matches notBefore and notAfter in DER (RFC 5280, 4.1), since ``ssl`` decodes only verified certificates."""


class Expiry(NamedTuple):
    """When a certificate expires, in seconds since the epoch."""

    certificate: str
    """Names the certificate for the user, such as "the client certificate"."""
    at: float
    node: str = ""
    """The base URL of the node that serves the certificate, if any does."""


async def read_expiries(nodes: Sequence[str], options: TlsOptions) -> list[Expiry]:
    """Return the expiry of each readable client, server and CA certificate. Sends no request to the nodes."""
    nodes, found = [node for node in nodes if node.startswith("https:")], {}
    nodes_by_certificate = {f"the certificate of {node}": node for node in nodes}
    with suppress(OSError, ValueError, UsageError):  # the files may be replaced at this moment
        if not nodes:
            return []
        if options.cert_file and (
            own := _PEM_CERTIFICATE_PATTERN.search(await asyncio.to_thread(Path(options.cert_file).read_bytes))
        ):
            found[CLIENT_CERTIFICATE] = [b64decode(own[1])]
        unverified = make_context(replace(options, insecure=True))
        served = await asyncio.gather(*(_server_certificate(node, unverified) for node in nodes))
        found |= {name: [der] for name, der in zip(nodes_by_certificate, served, strict=True)}
        cas = make_context(options).get_ca_certs(binary_form=True)
        # a bundle may hold expired CAs that nothing depends on
        found["the CA certificate"] = [
            ca for ca in cas if len(cas) == 1 or any(_is_issuer_of(ca, der) for der in served)
        ]
    ends = {name: max(map(_expiry_timestamp, ders), default=0.0) for name, ders in found.items()}
    return [Expiry(name, at, nodes_by_certificate.get(name, "")) for name, at in ends.items() if at]


async def _server_certificate(node: str, context: ssl.SSLContext) -> bytes:
    with suppress(OSError):
        async with asyncio.timeout(_TIMEOUT_S):
            _, writer = await asyncio.open_connection(host_of(node), port_of(node), ssl=context)
        der: bytes | None = writer.get_extra_info("ssl_object").getpeercert(binary_form=True)
        writer.transport.abort()
        return der or b""
    return b""


def _expiry_timestamp(der: bytes) -> float:
    """Return a DER certificate's expiry in seconds since the epoch, or 0 if it can't be read."""
    with suppress(ValueError):
        if found := _DER_VALIDITY_PATTERN.search(der):
            digits = found[2] or (b"20" if found[1] < b"50" else b"19") + found[1]
            return datetime.strptime(f"{digits.decode()}Z", "%Y%m%d%H%M%S%z").timestamp()
    return 0.0


def _is_issuer_of(ca: bytes, der: bytes) -> bool:
    """Return whether the subject of ``ca`` equals the issuer of ``der``. Both are DER, where the issuer is just before
    the validity field and the subject just after it."""
    of_ca, of_der = _DER_VALIDITY_PATTERN.search(ca), _DER_VALIDITY_PATTERN.search(der)
    if of_ca is None or of_der is None:
        return False
    subject = ca[of_ca.end() :]
    extra = subject[1] - 128 if subject[1] > 127 else 0
    length = int.from_bytes(subject[2 : 2 + extra]) if extra else subject[1]
    return der[: of_der.start()].endswith(subject[: 2 + extra + length])
