"""What an error of the connection means for a write of the load."""

import errno
import socket
import ssl

import pytest

from confman_tui.clients.grpc.errors import InterruptedCallError, MalformedError, NotProcessedError
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.transport.failures import failure_from_error


@pytest.mark.parametrize(
    ("error", "outcome"),
    [
        (ConnectionRefusedError(errno.ECONNREFUSED, "refused"), WriteOutcome.REFUSED),
        (socket.gaierror(socket.EAI_NONAME, "unknown"), WriteOutcome.REFUSED),
        (ssl.SSLCertVerificationError(1, "not trusted"), WriteOutcome.REFUSED),
        (NotProcessedError("the stream was refused"), WriteOutcome.REFUSED),
        (OSError(errno.EMFILE, "Too many open files"), WriteOutcome.NOT_SENT),
        (TimeoutError(), WriteOutcome.UNKNOWN),
        (ConnectionResetError(errno.ECONNRESET, "reset"), WriteOutcome.UNKNOWN),
        (BrokenPipeError(errno.EPIPE, "broken pipe"), WriteOutcome.UNKNOWN),
        (ssl.SSLEOFError(8, "closed"), WriteOutcome.UNKNOWN),
        (ssl.SSLError(1, "bad record"), WriteOutcome.UNKNOWN),
        (InterruptedCallError("closed"), WriteOutcome.UNKNOWN),
        (MalformedError("no frame"), WriteOutcome.UNKNOWN),
        (MemoryError(), WriteOutcome.UNKNOWN),
    ],
)
def test_a_write_is_indeterminate_if_the_error_can_come_after_it_was_sent(error, outcome):
    assert failure_from_error(error).write_outcome is outcome
