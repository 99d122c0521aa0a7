"""A finding says what happened, in the same words for new and for saved runs."""

import pytest

from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.presentation.building.remarks import finding_remarks
from confman_tui.presentation.tables.finding_line import finding_line


@pytest.mark.parametrize(
    ("check", "status", "saved", "shown"),
    [
        ("crashes", "failed", "node-1 crashed during shutdown", "node-1 crashed during shutdown"),
        ("faults", "warning", "node-1 is still paused", "node-1 is still paused"),
        ("client stall", "warning", "7.00 s", "client stall: 7.00 s"),
        ("faults", "passed", "1 of 1 took effect, 0 recovered", "faults passed: 1 of 1 took effect"),
        ("durability", "failed", "1 acknowledged write different on a node for good", "1 key differs on a node"),
        ("durability", "failed", "21 acknowledged writes different on a node for good", "21 keys differ on a node"),
        (
            "counters",
            "failed",
            "10 lost and 0 doubled updates (30 swapped, 0 conflicts, 0 indeterminate)",
            "10 lost updates (30 swapped)",
        ),
        ("counters", "failed", "1,000 lost and 10 doubled updates", "1,000 lost and 10 doubled updates"),
        ("counters", "passed", "0 lost and 0 doubled updates", "counters passed: no update lost or doubled"),
    ],
)
def test_a_saved_finding_is_shown_in_plain_words(check, status, saved, shown):
    finding = Finding(check, FindingStatus(status), saved)
    (remark,) = finding_remarks([finding])
    assert remark.text == shown
    assert finding_line(finding) == shown
