"""One cause is said once, with the members that have it."""

from confman_tui.cluster.health.causes import findings_by_cause
from confman_tui.cluster.health.findings.health_finding import Severity
from confman_tui.cluster.health.findings.of_cluster import ReadsFail
from confman_tui.cluster.health.findings.of_members import MemberDown, MemberStalled, SlowFsync
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.printing.status import status_text

TOKEN = "Give a token."


def down(name, error="connection refused"):
    return MemberDown(members=(name,), error=error)


def test_status_gives_the_advice_on_a_missing_token_once():
    findings = [ReadsFail(failing=("a", "b", "c"), error="403", system_advice=TOKEN)]
    findings += [
        MemberStalled(members=(name,), condition="not serving", read_error="403", system_advice=TOKEN) for name in "abc"
    ]
    text = status_text(ClusterHealth(0.0, (), tuple(findings)), 100)
    assert text.count(TOKEN) == 1
    assert text.endswith(f"\ncritical: reads fail on a, b, c (403). {TOKEN}")


def test_members_with_the_same_problem_share_a_sentence_and_another_error_is_kept():
    (merged,) = findings_by_cause([down("a"), down("b", "timed out"), down("c")])
    assert merged.text == "each of a, c is down (connection refused); b is down (timed out)"


def test_other_causes_stay_apart_and_the_worst_severity_counts():
    slow = [
        SlowFsync(members=(name,), severity=severity, p99_ms=80.0, limit_ms=10.0, system_advice="Get a disk.")
        for name, severity in (("a", Severity.WARNING), ("b", Severity.DEGRADED))
    ]
    first, second = findings_by_cause([down("c"), *slow])
    assert first == (down("c"), down("c").text)
    assert (second.worst.severity, second.text) == (Severity.DEGRADED, f"{slow[1].text}; {slow[0].text}")


def test_no_member_is_lost_from_a_long_list():
    (merged,) = findings_by_cause(down(f"node-{number}", f"{number} " + "x" * 60) for number in range(9))
    assert len(merged.text) < 240
    assert all(f"node-{number}" in merged.text for number in range(9))
