"""The expiry of certificates is read from the files and from a handshake."""

import asyncio
import ssl
from datetime import UTC, datetime

import trustme

from confman_tui.clients.discovery.certificates import CLIENT_CERTIFICATE, read_expiries
from confman_tui.clients.tls import TlsOptions

EXPIRED, GENERALIZED_TIME = datetime(2020, 1, 2, 3, 4, tzinfo=UTC), datetime(2055, 6, 7, tzinfo=UTC)


async def test_client_server_and_the_ca_in_use(tmp_path):
    ca, context = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    ca.issue_cert("127.0.0.1", not_after=EXPIRED).configure_cert(context)
    ca.issue_cert("me", not_after=GENERALIZED_TIME).private_key_and_cert_chain_pem.write_to_path(tmp_path / "me.pem")
    (tmp_path / "ca.pem").write_bytes(trustme.CA().cert_pem.bytes() + ca.cert_pem.bytes())
    (tmp_path / "others.pem").write_bytes(trustme.CA().cert_pem.bytes() + trustme.CA().cert_pem.bytes())
    async with await asyncio.start_server(lambda _, writer: writer.close(), "127.0.0.1", ssl=context) as server:
        node = f"https://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        expiries = await read_expiries([node], TlsOptions(str(tmp_path / "ca.pem"), False, str(tmp_path / "me.pem")))
        found = {expiry.certificate: expiry.at for expiry in expiries}
        unrelated = await read_expiries([node], TlsOptions(str(tmp_path / "others.pem")))
    assert found.pop("the CA certificate") > GENERALIZED_TIME.timestamp()
    assert found == {
        CLIENT_CERTIFICATE: GENERALIZED_TIME.timestamp(),
        f"the certificate of {node}": EXPIRED.timestamp(),
    }
    assert [expiry.certificate for expiry in unrelated] == [f"the certificate of {node}"]
