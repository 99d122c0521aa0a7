"""Operations for tests."""

from confman_tui.core.tiers import REGISTER_NAMESPACE
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.register import OWN_COPY_READER, READER, WRITER
from confman_tui.history.write_outcome import WriteOutcome


def put(namespace, key, value, start, end, node="n", outcome=WriteOutcome.ACKNOWLEDGED, due=None):
    return Operation(Kind.PUT, namespace, key, value, start, end, node, outcome, due)


def register_write(key, value, start, end, node, outcome=WriteOutcome.ACKNOWLEDGED):
    return Operation(Kind.REGISTER_WRITE, REGISTER_NAMESPACE, key, value, start, end, node, outcome)


def register_read(key, client, node, start, end, outcome=WriteOutcome.ACKNOWLEDGED, value=0):
    number = {"writer": WRITER, "own copy": OWN_COPY_READER}.get(client, READER)
    return Operation(Kind.REGISTER_READ, REGISTER_NAMESPACE, key, value, start, end, node, outcome, client=number)


def log_of(*operations):
    log = OperationLog()
    log.extend(operations)
    return log
