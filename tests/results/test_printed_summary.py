"""The summary is short, and its verdict is never better than what happened."""

from dataclasses import replace

import pytest

from confman_tui.cluster.polling_mode import MonitoringIntervals, MonitoringLoad
from confman_tui.core.errors import EXIT_NO_CLUSTER, ExitReason
from confman_tui.history.finding import Evidence, Finding, FindingStatus
from confman_tui.history.write_verdict import Verification
from confman_tui.load.metrics.saturation import GeneratorBound
from confman_tui.presentation.printed_summary import runs_summary
from confman_tui.session.saving.run_recorder import INTERRUPTED_EXIT_REASON
from confman_tui.settings.scenarios import GROUPS
from tests.support import result_samples

VERIFIED = Verification(acknowledged=1320, checked=1320, nodes_read=3, nodes=3)
OUTCOME = result_samples.outcome(requests=1320, failures=0, failures_by_cause={}, client_stall_s=0.05)
BOUND = GeneratorBound(12, "the load thread used 97 % of a core", "--workers 1 or more, or fewer users")


def suite(**changes):
    """Five healthy scenarios; the changes apply to write-10u."""
    healthy = {"outcome": OUTCOME, "verification": VERIFIED, "elections": (), "outages": (), "fsync": False}
    healthy["watch"] = MonitoringLoad(MonitoringIntervals(), polls=180, probe_writes=0, alert_s=0.0, scrapes=9)
    return [result_samples.result(name, **healthy | (changes if name == "write-10u" else {})) for name in GROUPS["all"]]


def first_line(results, *others):
    return " ".join(runs_summary(results, (), others, verbose=False).split("\n\n")[0].split())


def test_a_healthy_run_has_verdict_table_checks_and_files():
    lines = runs_summary(suite(), (), verbose=False).splitlines()
    assert (
        lines[0] == "passed: 5 scenarios, no write downtime, client stall 0.05 s, 0 of 6,600 acknowledged writes lost"
    )
    assert [line.split()[0] for line in lines[2:8]] == ["scenario", *GROUPS["all"]]
    assert lines[8:] == [
        "",
        "✓ durability passed: 0 lost (6,600 acknowledged, 6,600 read back from 3 of 3 nodes)",
        "✓ write downtime passed: none",
        "✓ client stall passed: 0.05 s",
        "files in results/ · tier small · demo cluster without fsync · details: --verbose",
    ]


def test_it_stays_within_16_lines_if_the_generator_limits_every_scenario():
    text = runs_summary([replace(one, generator_bound=BOUND) for one in suite()], (), verbose=False)
    assert text.startswith("passed with warnings (generator-bound): 5 scenarios")
    assert "mixed-10u: generator-bound, not the cluster's limit; try --workers 1" in " ".join(text.split())
    assert len(text.splitlines()) <= 16


@pytest.mark.parametrize("note", ["monitoring added 180", "peak read", "after a redirect", "write-1u passed: "])
def test_method_notes_need_verbose(note):
    results = [replace(one, outcome=replace(one.outcome, reads_ok=5)) for one in suite()]
    assert note in runs_summary(results, (), verbose=True)
    assert note not in runs_summary(results, (), verbose=False)


def test_one_failed_scenario_fails_all_and_is_named():
    line = first_line(suite(verification=replace(VERIFIED, lost=2)))
    assert line.startswith("failed (2 writes lost in write-10u): 5 scenarios")
    assert line.endswith("2 of 6,600 acknowledged writes lost")


def test_a_violation_comes_with_evidence():
    revoked = Finding("leases", FindingStatus.FAILED, "3 revoked", evidence=Evidence(("first", "second", "third")))
    text = runs_summary(suite(findings=(revoked,)), (), verbose=False)
    assert "✗ leases of write-10u failed: 3 revoked\n  first\n  second\nfiles in " in text


@pytest.mark.parametrize("finished", [1, 3])
@pytest.mark.parametrize(
    ("reason", "said"),
    [
        (INTERRUPTED_EXIT_REASON, "inconclusive (interrupted)"),
        (ExitReason(EXIT_NO_CLUSTER, "x", "aborted"), "failed (aborted)"),
    ],
)
def test_what_happens_between_two_scenarios_counts(reason, said, finished):
    assert first_line(suite()[:finished], reason).startswith(f"{said}: {finished} scenario")


def test_what_happens_after_a_series_counts_too():
    series = [result_samples.user_series({1: 1500, 10: 3000})]
    usual = runs_summary((), series, verbose=False)
    aborted = runs_summary((), series, [ExitReason(EXIT_NO_CLUSTER, "x", "aborted")], verbose=False)
    assert usual.startswith("passed")
    assert aborted == f"failed (aborted): results so far\n{usual}"
