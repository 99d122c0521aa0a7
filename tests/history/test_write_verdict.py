"""When a read-back has passed, has failed, or proves nothing."""

from dataclasses import replace

from confman_tui.history.write_verdict import Verification
from tests.support.named_cases import cases

SOUND = Verification(acknowledged=10, checked=10, nodes=3, nodes_read=3)
NO_WRITES = Verification(nodes=3, nodes_read=3)


@cases(
    ("verification", "states"),
    {
        "all nodes have all writes": (SOUND, {"passed"}),
        "a majority was read": (replace(SOUND, nodes_read=2), {"passed"}),
        "an early version saved no node counts": (replace(SOUND, nodes=0, nodes_read=0), {"passed"}),
        "only seeded keys were read": (replace(NO_WRITES, seeded=5), {"passed"}),
        "a lost write": (replace(SOUND, lost=1), {"failed"}),
        "a diverged write": (replace(SOUND, diverged=1), {"failed"}),
        "a phantom": (replace(SOUND, phantom=1), {"failed"}),
        "a loss counts however little was read": (replace(SOUND, lost=1, unread=5), {"failed", "inconclusive"}),
        "a minority was read": (replace(SOUND, nodes_read=1), {"inconclusive"}),
        "no write was read back": (replace(SOUND, checked=0), {"inconclusive"}),
        "no write was acknowledged": (replace(SOUND, acknowledged=0, unknown=10), {"inconclusive"}),
        "seeded keys say nothing about writes": (replace(NO_WRITES, refused=3, seeded=5), {"inconclusive"}),
        "a write was left unread": (replace(SOUND, unread=1), {"inconclusive"}),
        "a write was seen only on a minority": (replace(SOUND, unproven=1), {"inconclusive"}),
        "a lagging node lacks a write": (replace(SOUND, not_caught_up=1), {"inconclusive"}),
        "seeded keys were left unread": (replace(NO_WRITES, unread=5), {"inconclusive"}),
        "there was nothing to read": (NO_WRITES, set()),
        "verification is off": (Verification(acknowledged=10, asked=False), set()),
    },
)
def test_a_read_back_passes_only_if_it_read_enough_and_found_nothing_wrong(verification, states):
    assert {state for state in ("passed", "failed", "inconclusive") if getattr(verification, state)} == states
