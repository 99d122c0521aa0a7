"""One cause is said once, with the members that have it."""

from confman_tui.cluster.health.causes import findings_by_cause
from confman_tui.cluster.health.model import ClusterHealth, HealthFinding, Problem, Severity
from confman_tui.session.watch.status import status_text

TOKEN = "Give a token."


def down(name, error="connection refused"):
    return HealthFinding(Problem.MEMBER_DOWN, Severity.DEGRADED, f"{name} is down ({error})", "Restart it.", name)


def test_status_gives_the_advice_on_a_missing_token_once():
    findings = [HealthFinding(Problem.NOT_SERVING, Severity.CRITICAL, "reads fail on a, b, c (403)", TOKEN)]
    findings += [
        HealthFinding(Problem.MEMBER_STALLED, Severity.DEGRADED, f"{name} is not serving (403)", TOKEN, name)
        for name in "abc"
    ]
    text = status_text(ClusterHealth(0.0, (), tuple(findings)), 100)
    assert text.count(TOKEN) == 1
    assert text.endswith(f"\ncritical: reads fail on a, b, c (403). {TOKEN}")


def test_members_with_the_same_problem_share_a_sentence_and_another_error_is_kept():
    (merged,) = findings_by_cause([down("a"), down("b", "timed out"), down("c")])
    assert merged.text == "each of a, c is down (connection refused); b is down (timed out)"


def test_other_causes_stay_apart_and_the_worst_severity_counts():
    slow = [
        HealthFinding(Problem.SLOW_FSYNC, severity, f"{name}'s fsync is slow", "Get a disk.", name)
        for name, severity in (("a", Severity.WARNING), ("b", Severity.DEGRADED))
    ]
    first, second = findings_by_cause([down("c"), *slow])
    assert first == down("c")
    assert (second.severity, second.text) == (Severity.DEGRADED, "b's fsync is slow; a's fsync is slow")


def test_no_member_is_lost_from_a_long_list():
    (merged,) = findings_by_cause(down(f"node-{number}", f"{number} " + "x" * 60) for number in range(9))
    assert len(merged.text) < 240
    assert all(f"node-{number}" in merged.text for number in range(9))
