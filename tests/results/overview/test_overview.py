"""The verdict, tiles and warnings that a result starts with, and the summary on a terminal."""

import io
import re
from dataclasses import replace

import pytest
from confman_tui.presentation.overview.building import drill_overview, scenarios_overview
from confman_tui.presentation.overview.layout import overview_lines
from confman_tui.presentation.overview.terminal_summary import drill_on_terminal, runs_on_terminal

from confman_tui.checks.reads.availability import Basis, NodeAvailability
from confman_tui.core.errors import EXIT_SAVE_FAILED, EXIT_UNAVAILABLE, ExitReason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.load.metrics.saturation import GeneratorBound
from confman_tui.presentation.printed_summary import runs_summary
from confman_tui.presentation.tables.terminal import PLAIN, Terminal, terminal_of
from confman_tui.results.model import DrillEnded, DrillRound, ThresholdResult, ThresholdState, Unit
from confman_tui.results.statistics.repeats import merge_repeats
from tests.support.result_samples import NODES, election, outcome, read_by_node, result

ESCAPE = re.compile(r"\x1b\[[\d;]*m")
SLOW = ThresholdResult("p99<50ms", ThresholdState.FAILED, Unit.MICROSECONDS, 50_000, 110_400)


def shown(*results, reasons=(), width=100):
    return runs_on_terminal(results, (), reasons, Terminal(width), verbose=False)


def tiles(overview):
    return {tile.short_name: (tile.value, tile.tone) for tile in overview.tiles}


def drill(*checked, **changes):
    rounds = tuple(
        DrillRound(number, len(checked), election().fault, good, "" if good else "too few writes", election())
        for number, good in enumerate(checked, 1)
    )
    return replace(DrillEnded(rounds, result().verification, ""), **changes)


def test_a_result_starts_with_the_verdict_then_tiles_then_warnings_then_tables():
    hit = outcome(client_stall_s=1.7, stalled_users=10)
    assert shown(result(outcome=hit, thresholds=(SLOW,))).splitlines()[:9] == [
        "✗ failed · write-10u, 1 election",
        "",
        "┃ throughput     ┃ p99           ┃ downtime      ┃ stall         ┃ failed        ┃ lost",
        "┃ 88.0 req/s     ┃ 110 ms        ┃ 1.62 s        ┃ 1.70 s        ┃ 12            ┃ 0",
        "┃ 10 users       ┃ p50 34.1      ┃ ± 0.02 s      ┃ 10 users      ┃ of 1,332      ┃ of 1,320",
        "",
        "✗ threshold p99<50ms failed: 110 ms",
        "",
        "scenario     requests       failed  req/s  p50 ms  p95 ms  p99 ms  max ms   keys",
    ]


@pytest.mark.parametrize("width", [40, 69, 80, 113, 200])
def test_the_overview_fits_and_keeps_every_tile(width):
    long = Finding("reads", FindingStatus.WARNING, "a long text " * 20, brief="stale reads")
    text = PLAIN.render(overview_lines(scenarios_overview([result(findings=(long,))]), width))
    assert max(map(len, text.splitlines())) <= width
    assert text.count("┃") == 3 * 6


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"thresholds": (SLOW,)}, "p99<50ms"),
        ({"outcome": outcome(stopped_early=True), "note": "stopped early"}, "stopped early"),
        ({"outcome": outcome(invalid="a worker left")}, "a worker left"),
        ({"troubles": (ExitReason(EXIT_SAVE_FAILED, "the disk is full"),)}, "the disk is full"),
        ({"generator_bound": GeneratorBound(5, "no core was free", "--workers 2")}, "try --workers 2"),
        ({"verification": replace(result().verification, lost=3)}, "3 acknowledged writes lost"),
        ({"verification": None}, "writes not verified"),
        ({"findings": (Finding("memory", FindingStatus.WARNING, "grew by 2 GB"),)}, "grew by 2 GB"),
        ({"findings": (Finding("memory", FindingStatus.INCONCLUSIVE, "no node said"),)}, "no node said"),
    ],
)
def test_each_problem_has_one_line_and_is_said_once(changes, words):
    run = result(**changes)
    [warning] = scenarios_overview([run]).warnings
    assert words in warning.text
    assert shown(run).count(words) == 1


def test_a_clean_run_has_no_warning_and_downtime_is_only_a_tile():
    assert scenarios_overview([result()]).warnings == ()


def test_a_long_finding_is_short_at_the_top_and_loses_no_word():
    summary = "not linearizable, 3 of 393 reads stale (up to 4 s old (2 nodes)), 1 violation; it is not promised"
    text = shown(result(findings=(Finding("order", FindingStatus.WARNING, summary, brief="stale"),)))
    assert "▲ order: not linearizable, 3 of 393 reads stale\n" in text
    assert "up to 4 s old (2 nodes), 1 violation; it is not promised" in text


def test_a_failure_outside_the_scenarios_decides_the_verdict():
    text = shown(result(), reasons=[ExitReason(EXIT_UNAVAILABLE, "node-2 never came back")])
    assert text.startswith("✗ failed")
    assert "✗ node-2 never came back" in text


def test_a_warning_of_the_session_leaves_the_verdict_as_a_pipe_has_it():
    reasons = [ExitReason(0, "the event log was cut short")]
    assert shown(result(), reasons=reasons).startswith("✓ passed ·")
    assert runs_summary([result()], (), reasons, verbose=False).startswith("passed:")


def test_of_several_scenarios_a_warning_names_its_own():
    text = shown(result("read-1u"), result("write-10u", thresholds=(SLOW,)))
    assert text.startswith("✗ failed · 2 scenarios")
    assert "✗ write-10u: threshold p99<50ms failed" in text


def test_what_was_not_observed_is_never_a_green_tile():
    reads = result(outcome=outcome(writes_ok=0, reads_ok=1320), elections=(), verification=None)
    found = tiles(scenarios_overview([reads]))
    assert found["downtime"] == found["lost"] == found["stall"] == ("-", "plain")
    assert tiles(drill_overview(drill(False), None))["downtime"] == ("unknown", "warn")
    unread = replace(result().verification, checked=0)
    assert tiles(scenarios_overview([result(verification=unread)]))["lost"] == ("inconclusive", "warn")


def test_a_drill_has_the_same_layout():
    reason = ExitReason(0, "drill: 1 of 3 rounds could not be checked", "rounds not checked")
    lines = drill_on_terminal(drill(True, True, False, reasons=(reason,)), result(), PLAIN, verbose=False).splitlines()
    assert lines[0] == "▲ passed with warnings · 2 of 3 rounds checked"
    assert lines[2].replace("┃", "").split() == ["throughput", "p99", "downtime", "stall", "failed", "lost"]
    assert lines[6:9] == ["▲ 1 of 3 rounds could not be checked", "", "Rounds"]


def test_repeats_show_their_median_and_the_failures_of_all_runs():
    runs = [
        result(outcome=outcome(writes_ok=ok, requests=ok + failed, failures=failed, failures_by_cause={}, p99_us=p99))
        for ok, failed, p99 in ((1500, 7, 2000), (3000, 0, 3000), (9000, 0, 9000))
    ]
    merged = merge_repeats(merge_repeats(runs[0], runs[1]), runs[2])
    for text in (shown(merged), runs_summary([merged], (), verbose=False)):
        row = next(line for line in text.splitlines() if line.startswith("write-10u  ")).split()
        assert (row[1], row[2], row[5], row[8]) == ("13,507", "7", "200.0", "3.00")
    assert tiles(scenarios_overview([merged]))["failed"] == ("7", "warn")


@pytest.mark.parametrize(
    ("load", "basis", "words"),
    [
        (outcome(), Basis.POLLS, "did not respond for 4.3 s"),
        (outcome(), Basis.READS, "served no reads for 4.3 s"),
        (read_by_node(), Basis.POLLS, "served no reads for 4.3 s"),
    ],
)
def test_only_a_run_with_reads_speaks_of_reads(load, basis, words):
    run = result(outcome=load, availability=(NodeAvailability(NODES[0], 4.3, 1, basis),))
    assert words in shown(run)
    assert words in runs_summary([run], (), verbose=False)


def test_colour_adds_nothing_but_colour_and_text_cannot_bring_its_own():
    run = result(thresholds=(SLOW,), note="\x1b[31mred", findings=(Finding("x", FindingStatus.WARNING, "\x1b[2J"),))
    coloured = runs_on_terminal([run], (), (), Terminal(100, colour=True), verbose=False)
    assert coloured.startswith("\x1b[1;31m✗ failed\x1b[0m")
    assert ESCAPE.sub("", coloured) == shown(run)
    assert "\x1b" not in shown(run)


class Tty(io.StringIO):
    def isatty(self):
        return True


@pytest.mark.parametrize(
    ("stream", "variables", "expected"),
    [
        (Tty(), {}, Terminal(colour=True)),
        (Tty(), {"NO_COLOR": ""}, Terminal(colour=True)),
        (Tty(), {"NO_COLOR": "1"}, Terminal(colour=False)),
        (Tty(), {"TERM": "dumb"}, None),
        (io.StringIO(), {}, None),
    ],
)
def test_colour_needs_a_terminal_and_honours_no_color(stream, variables, expected, monkeypatch):
    monkeypatch.delenv("NO_COLOR", raising=False)
    for name, value in {"TERM": "xterm", **variables}.items():
        monkeypatch.setenv(name, value)
    assert terminal_of(stream) == expected


def test_a_node_that_has_a_name_is_called_by_it_everywhere():
    names = {node: f"node-{number}" for number, node in enumerate(NODES, 1)}
    stale = Finding("order", FindingStatus.WARNING, f"1 from :6200, 2 from {NODES[2]}, none from db:6200 or :62001")
    text = runs_on_terminal([result(findings=(stale,))], (), (), PLAIN, verbose=False, names=names)
    assert "1 from node-2, 2 from node-3, none from db:6200 or :62001" in text
    assert "node-2 elected" in text
    assert "127.0.0.1" not in text + drill_on_terminal(drill(True), None, PLAIN, verbose=False, names=names)


def test_the_checks_have_what_the_downtime_tile_leaves_out():
    once = result()
    assert "write downtime" not in shown(once).partition("Checks")[2]
    twice = replace(once, outages=(once.outages[0], replace(once.outages[0], start=once.outages[0].start + 5)))
    assert "3.24 s total in 2 outages" in shown(twice).partition("Checks")[2]
