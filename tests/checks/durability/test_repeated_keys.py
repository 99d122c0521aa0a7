"""The durability check under overwrites and deletes."""

import pytest

from confman_tui.checks.durability.evidence import Violations
from confman_tui.checks.durability.read_back import verify_again
from confman_tui.checks.durability.verification import verify
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome, value_digest
from tests.support.operations import log_of
from tests.support.saved_history import NODES, Nodes

OUTCOMES = {"+": WriteOutcome.ACKNOWLEDGED, "?": WriteOutcome.UNKNOWN, "!": WriteOutcome.REFUSED}


@pytest.mark.parametrize(
    ("writes", "stored", "lost", "phantom"),
    [
        *(("a+ b+", "b", 0, 0), ("a+ b+", "a", 1, 0), ("a? b+ c+", "a", 0, 0), ("a! b+ c+", "a", 1, 1)),
        *(("a+ -+", None, 0, 0), ("a+ -+", "a", 1, 0), ("a+ -?", None, 0, 0), ("a+ -!", None, 1, 0)),
        *(("-+ a+", None, 1, 0), ("-!", None, 0, 0), ("a?", "seeded", 0, 0), ("a+", "seeded", 1, 0)),
    ],
)
async def test_only_the_last_write_or_an_indeterminate_one_may_remain(writes, stored, lost, phantom):
    """A write is its value (``-``: a delete) and its outcome."""
    log = log_of()
    for at, (value, outcome) in enumerate(writes.split()):
        kind, digest = (Kind.DELETE, NO_VALUE) if value == "-" else (Kind.OVERWRITE, value_digest(value))
        log.extend([Operation(kind, "space", "key", digest, at, at + 0.5, NODES[0], OUTCOMES[outcome])])
    verified = await verify(Nodes({"key": stored} if stored else {}), log, NODES, reread_s=0)
    assert (verified.checked, verified.lost, verified.phantom) == (1, lost, phantom)
    assert verify_again(log, verified, Violations()) == verified
