"""Finds out when the certificates of the client, the servers and their CAs expire.

Python's ``ssl`` decodes only certificates that it has verified, so this module reads their binary form, DER, itself
(RFC 5280, 4.1). Each field is a tag byte, a length and the content. Three consecutive fields are of interest:

    issuer | validity: notBefore, notAfter | subject

A regular expression finds the validity, and thereby its two neighbours.
"""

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
# A certificate's validity, such as b"\x30\x1e\x17\x0d260101000000Z\x17\x0d360101000000Z" for 2026 to 2036.
_DER_VALIDITY_PATTERN = re.compile(
    rb"(?s)\x30."  # a SEQUENCE and its length
    rb"(?:\x17\x0d|\x18\x0f)\d+Z"  # notBefore: a UTCTime or a GeneralizedTime
    rb"(?:\x17\x0d(?P<short_year>\d{12})|\x18\x0f(?P<full_year>\d{14}))Z"  # notAfter: [YY]YYMMDDHHMMSS
)
_DER_LONG_LENGTH = 128
"""A length byte of this value plus n says that the next n bytes hold the length."""


class Expiry(NamedTuple):
    """When a certificate expires, in seconds since the epoch."""

    certificate: str
    """Names the certificate for the user, such as "the client certificate"."""
    at: float
    node: str = ""
    """The base URL of the node that serves the certificate, if any does."""


async def read_expiries(nodes: Sequence[str], options: TlsOptions) -> list[Expiry]:
    """Return the expiry of each readable client, server and CA certificate. Sends no request to the nodes."""
    tls_nodes = [node for node in nodes if node.startswith("https:")]
    if not tls_nodes:
        return []
    nodes_by_name = {f"the certificate of {node}": node for node in tls_nodes}

    certificates_by_name: dict[str, list[bytes]] = {}
    with suppress(OSError, ValueError, UsageError):  # the files may be replaced at this moment
        if options.cert_file:
            pem = await asyncio.to_thread(Path(options.cert_file).read_bytes)
            if first_certificate := _PEM_CERTIFICATE_PATTERN.search(pem):
                certificates_by_name[CLIENT_CERTIFICATE] = [b64decode(first_certificate[1])]

        unverified = make_context(replace(options, insecure=True))
        served = await asyncio.gather(*(_server_certificate(node, unverified) for node in tls_nodes))
        for name, der in zip(nodes_by_name, served, strict=True):
            certificates_by_name[name] = [der]

        certificates_by_name["the CA certificate"] = _cas_in_use(options, served)

    expiries = []
    for name, certificates in certificates_by_name.items():
        expires_at = max(map(_expiry_timestamp, certificates), default=0.0)
        if expires_at:
            expiries.append(Expiry(name, expires_at, nodes_by_name.get(name, "")))
    return expiries


def _cas_in_use(options: TlsOptions, served: Sequence[bytes]) -> list[bytes]:
    """Return the only trusted CA, or those that issued a served certificate. A bundle may hold expired CAs that
    nothing depends on."""
    cas = make_context(options).get_ca_certs(binary_form=True)
    if len(cas) == 1:
        return cas
    in_use = []
    for ca in cas:
        if any(_is_issuer_of(ca, der) for der in served):
            in_use.append(ca)
    return in_use


async def _server_certificate(node: str, context: ssl.SSLContext) -> bytes:
    """Return the node's certificate as DER; empty if there is no TLS handshake in time."""
    with suppress(OSError):
        async with asyncio.timeout(_TIMEOUT_S):
            _, writer = await asyncio.open_connection(host_of(node), port_of(node), ssl=context)
        der: bytes | None = writer.get_extra_info("ssl_object").getpeercert(binary_form=True)
        writer.transport.abort()
        return der or b""
    return b""


def _expiry_timestamp(der: bytes) -> float:
    """Return a DER certificate's expiry in seconds since the epoch, or 0 if it can't be read."""
    validity = _DER_VALIDITY_PATTERN.search(der)
    if validity is None:
        return 0.0
    digits = validity["full_year"]
    if not digits:
        # A year of two digits is between 1950 and 2049.
        century = b"20" if validity["short_year"] < b"50" else b"19"
        digits = century + validity["short_year"]
    try:
        return datetime.strptime(f"{digits.decode()}Z", "%Y%m%d%H%M%S%z").timestamp()
    except ValueError:
        return 0.0


def _is_issuer_of(ca: bytes, der: bytes) -> bool:
    """Return whether the subject of the certificate ``ca`` equals the issuer of the certificate ``der``."""
    ca_validity = _DER_VALIDITY_PATTERN.search(ca)
    validity = _DER_VALIDITY_PATTERN.search(der)
    if ca_validity is None or validity is None:
        return False
    ca_subject = _first_field(ca[ca_validity.end() :])
    ends_with_issuer = der[: validity.start()]
    return ends_with_issuer.endswith(ca_subject)


def _first_field(der: bytes) -> bytes:
    """Return the field at the start of ``der``, with its tag and length."""
    content_start = 2
    length = der[1]
    if length > _DER_LONG_LENGTH:
        content_start += length - _DER_LONG_LENGTH
        length = int.from_bytes(der[2:content_start])
    return der[: content_start + length]
