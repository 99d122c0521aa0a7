"""The front end without a screen: how a log and a terminal show progress, and what stands before an event's line."""

import io
from contextlib import redirect_stdout
from dataclasses import replace

import pytest

from confman_tui.cluster.health.findings.health_finding import Severity
from confman_tui.cluster.health.findings.of_members import SlowFsync
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth, Role
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import Fact, FactKind
from confman_tui.core.errors import Bottleneck
from confman_tui.measurement.saturation import GeneratorBound
from confman_tui.presentation.printed_summary import CommandOutput
from confman_tui.printing.event_printer import Printer
from confman_tui.printing.progress_bar import ProgressBar
from confman_tui.results.command import CommandResult
from confman_tui.results.model import SeriesKind
from confman_tui.results.thresholds.evaluation import check_value
from confman_tui.results.thresholds.grammar import parse
from confman_tui.session.events import (
    FactObserved,
    FaultCaused,
    GeneratorLimitReached,
    HealthChanged,
    LeftoversFound,
    Level,
    NoticeGiven,
    Phase,
    ProgressMade,
    SampleRecorded,
    ScenarioEnded,
    ScenarioStarted,
)
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.result_samples import NODES, START, result, sample


class Stream(io.StringIO):
    def __init__(self, terminal):
        super().__init__()
        self._terminal = terminal

    def isatty(self):
        return self._terminal


async def test_a_log_gets_lines_and_a_terminal_a_bar_on_a_line_of_its_own(monkeypatch):
    monkeypatch.setenv("NO_COLOR", "1")
    monkeypatch.setenv("TERM", "xterm")
    made = ProgressMade(Phase.SEEDING, 50, 100, 25.0, 2.0)
    log, terminal = Stream(False), Stream(True)
    for stream in (log, terminal):
        printer = Printer(stream)
        printer(made)
        printer.print_line("a line")
        printer(made)
        printer.end_progress_bar()
    assert log.getvalue() == "seeding: 50%, 50/100 keys, 25/s, 2 s left\na line\n", "the second within five seconds"
    bar = f"\r\x1b[K{'━' * 10}{'─' * 10}  50%  seeding  50/100 keys, 25/s, 2 s left"
    assert terminal.getvalue() == f"{bar}\r\x1b[Ka line\n{bar}\r\x1b[K"


def test_on_a_terminal_one_bar_fills_over_all_scenarios_and_only_notices_get_a_line(monkeypatch):
    monkeypatch.setenv("NO_COLOR", "1")
    monkeypatch.setenv("TERM", "xterm")
    stream = Stream(True)
    printer = Printer(stream, ProgressBar(scenarios=2), with_log=False)
    for number, name in enumerate(("read-1u", "write-10u")):
        printer(ScenarioStarted(name, START + 10 * number, 10, 10.0, 100, 1024))
        printer(SampleRecorded(name, sample(10 * number + 4), None, None))
        printer(FaultCaused(Fault(FaultKind.KILL, "http://127.0.0.1:6100", START + 10 * number + 5, "drill")))
        printer(ScenarioEnded(result(name)))
    printer(NoticeGiven(Level.WARNING, "the quota is nearly used", 1.0))
    text = stream.getvalue()
    assert " 25%  read-1u  88.0 req/s" in text
    assert " 75%  write-10u  88.0 req/s" in text
    assert "⚑ kill" in text
    assert [line.rpartition("\x1b[K")[2] for line in text.split("\n")[:-1]] == ["warning: the quota is nearly used"]
    assert max(map(len, text.replace("\n", "").split("\r\x1b[K"))) < 100


@pytest.mark.parametrize("is_terminal", [True, False])
def test_the_progress_of_a_run_with_a_count_is_its_requests(monkeypatch, is_terminal):
    monkeypatch.setenv("NO_COLOR", "1")
    monkeypatch.setenv("TERM", "xterm")
    stream = Stream(is_terminal)
    printer = Printer(stream, ProgressBar() if is_terminal else None)
    printer(ScenarioStarted("read-1u", START, 1, None, 100, 1024, count=1000))
    printer(SampleRecorded("read-1u", replace(sample(4), counted=250), None, None))
    assert "25%" in stream.getvalue()
    assert "250 of 1,000" in stream.getvalue()


def test_on_a_terminal_a_recurring_problem_has_one_line_and_members_have_their_names(monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    stream, node = Stream(True), "http://127.0.0.1:6100"
    printer = Printer(stream, with_log=False)
    health = ClusterHealth(1.0, (MemberHealth("node-1", node, Role.LEADER, True),))
    for severity, again in ((Severity.WARNING, False), (Severity.WARNING, True), (Severity.DEGRADED, False)):
        slow = SlowFsync(members=("node-1",), severity=severity, p99_ms=80.0, limit_ms=10.0)
        printer(HealthChanged(health, raised=(slow,), recurring=(slow,) * again))
    printer(ScenarioStarted("write-10u", 1.0, 10, 10.0, 100, 1024))
    printer(FaultCaused(Fault(FaultKind.KILL, node, 1.0, "drill")))
    assert stream.getvalue().count("WAL fsync p99") == 2
    assert "kill node-1" in stream.getvalue()


def test_members_that_need_the_same_advice_get_it_once():
    health = ClusterHealth(1.0, ())
    advice = "Give etcd a faster disk."
    findings = [
        SlowFsync(members=(name,), severity=Severity.WARNING, p99_ms=80.0, limit_ms=10.0, system_advice=advice)
        for name in ("e1", "e2")
    ]
    lines = logged(*(HealthChanged(health, raised=(finding,)) for finding in findings))
    assert [advice in line for line in lines] == [True, False]


def logged(*events, **options):
    stream = Stream(False)
    printer = Printer(stream, **options)
    for event in events:
        printer(event)
    return stream.getvalue().splitlines()


def test_a_pipe_gets_a_short_line_for_each_run_and_only_the_incidents_that_we_did_not_cause():
    down = FactObserved(Fact(FactKind.NODE_DOWN, START, NODES[0], None, "refused"))
    new_term = FactObserved(Fact(FactKind.TERM_ADVANCED, START, NODES[1], 7))
    kill = FaultCaused(Fault(FaultKind.KILL, NODES[0], START, "schedule"))
    started = ScenarioStarted("write-10u", START, 10, 60.0, 100, 1024)
    samples = [SampleRecorded("write-10u", sample(second), None, None) for second in range(40)]
    first_run = (started, kill, down, new_term, *samples[:29], ScenarioEnded(result()))
    assert logged(*first_run, started, down, new_term, *samples, with_log=False, verbose=False) == [
        "write-10u started: 10 users, 60 s, 100 keys",
        "fault: kill 127.0.0.1:6100 (schedule)",
        "write-10u passed: 88.0 req/s, p50 34.1 ms, p99 110 ms, 12 failed",
        "write-10u started: 10 users, 60 s, 100 keys",
        "cluster: 127.0.0.1:6100 down (refused)",
        "write-10u: 52%, 88 req/s, p99 110.4 ms, 2 failed",
    ]


@pytest.mark.parametrize(
    ("changes", "has_last_line"), [({}, False), ({"runs": 2}, True), ({"series_kind": SeriesKind.CAPACITY}, True)]
)
def test_a_pipe_leaves_the_speed_of_the_only_run_to_the_summary(changes, has_last_line):
    started = ScenarioStarted("write-10u", START, 10, 60.0, 100, 1024, **changes)
    lines = logged(started, ScenarioEnded(result()), with_log=False, verbose=False, has_one_scenario=True)
    assert ("88.0 req/s" in lines[-1]) is has_last_line


@pytest.mark.parametrize(("with_log", "verbose"), [(False, False), (True, False), (True, True)])
def test_a_trial_that_missed_the_limit_has_not_failed(with_log, verbose):
    missed = check_value(parse("write.p(99)<50ms"), 80_000.0)
    ended = ScenarioEnded(result(thresholds=(missed,), is_trial=True), trial=True)
    (line,) = logged(ended, with_log=with_log, verbose=verbose)
    assert line.startswith("write-10u over the limit: ")
    assert "threshold failed" not in line


@pytest.mark.parametrize(("with_log", "verbose", "times"), [(False, False, 0), (True, False, 1), (True, True, 6)])
def test_a_suite_says_once_that_this_machine_is_busy_and_each_run_keeps_its_verdict(with_log, verbose, times):
    bound = GeneratorBound(3, "no core was free", "", bottleneck=Bottleneck.OTHER_PROGRAMS)
    run = (GeneratorLimitReached("write-10u", START, bound), ScenarioEnded(result(generator_bound=bound)))
    text = "\n".join(logged(*run * 3, with_log=with_log, verbose=verbose))
    assert (text.count("this machine is busy"), text.count("passed with warnings")) == (times, 3)


@pytest.mark.parametrize(
    ("stderr_name", "as_json", "verbose", "is_short"),
    [
        ("out", False, False, True),
        ("err", False, False, False),
        ("out", True, False, False),
        ("out", False, True, False),
    ],
)
def test_the_exit_code_has_its_whole_reason_unless_the_summary_is_above_it(
    tmp_path, stderr_name, as_json, verbose, is_short
):
    failed = result(thresholds=(check_value(parse("write.p(99)<50ms"), 80_000.0),))
    with (tmp_path / "out").open("a") as stdout, (tmp_path / stderr_name).open("a") as stderr, redirect_stdout(stdout):
        printer = Printer(stderr, verbose=verbose)
        printer.print_result(CommandOutput(dict, lambda: "the summary"), as_json=as_json)
        printer.print_exit_reasons(CommandResult((failed,)).verdict)
    reason = "threshold failed" if is_short else "threshold write.p(99)<50ms failed: 80 ms"
    assert (tmp_path / stderr_name).read_text().endswith(f"confman-tui: exit code 9: write-10u: {reason}\n")


def test_lines_about_events_have_a_word_for_their_topic_and_whole_addresses():
    stream = Stream(False)
    printer = Printer(stream)
    node = "http://127.0.0.1:6100"
    printer(FactObserved(Fact(FactKind.LEADER_LOST, 1.0, node, 6, "refused")))
    printer(FactObserved(Fact(FactKind.ALL_AGREE, 2.0, node, 7)))
    printer(FaultCaused(Fault(FaultKind.KILL, node, 1.0, "drill")))
    printer(NoticeGiven(Level.INFO, "hello", 1.0))
    printer(GeneratorLimitReached("read-1u", 1.0, GeneratorBound(3, "no core was free", "")))
    printer(LeftoversFound(("bench-small-000", "bench-small-001")))
    assert stream.getvalue().splitlines() == [
        "cluster: 127.0.0.1:6100 is no longer the leader, term 6 (refused)",
        "fault: kill 127.0.0.1:6100 (drill)",
        "info: hello",
        "warning: read-1u: limited by this machine: no core was free",
        "leftovers of an earlier run: 2 namespaces; `confman-tui clean` removes them",
    ]
