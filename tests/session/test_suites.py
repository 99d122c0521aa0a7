"""The default scenarios are one suite: it starts from the seeded data, has one ID, and is compared as a whole."""

import asyncio
import json
import os
import re
from pathlib import Path

import pytest
from msgspec import structs

from confman_tui import cli
from confman_tui.cluster.injected_fault import BY_USER
from confman_tui.commands.compare import overview_of_suite
from confman_tui.core.errors import EXIT_DATA_LOSS
from confman_tui.core.machine.processes import identity_of
from confman_tui.core.text.numbers import milliseconds
from confman_tui.elections.events import ElectionEventKind, LoggedEvent
from confman_tui.observer.reader_messages import NodeBuild
from confman_tui.presentation.building.session_page import session_page
from confman_tui.presentation.printed_summary import session_text
from confman_tui.presentation.tables.terminal import PLAIN
from confman_tui.results.comparison.comparability import differing_key_counts, shown_comparison
from confman_tui.results.comparison.model import ComparisonVerdict
from confman_tui.results.manifest import ManifestMetrics
from confman_tui.results.suites import suites_among
from confman_tui.session.events import RaftEventsLogged, ScenarioEnded, ScenarioStarted
from confman_tui.session.running.activities import Activity, ActivityRunner
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.scenarios import GROUPS
from confman_tui.storage.runs.baseline import NoBaselineError
from confman_tui.storage.runs.manifest_file import write_manifest
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.saved_runs.listing import RunMarker
from confman_tui.tui.saved_runs.reading import compare_with_previous, list_runs
from confman_tui.tui.saved_runs.row_marks import find_marks
from tests.support.lying_servers import WritesOfTheRun
from tests.support.repositories import commit_all
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.light import FEW_KEYS
from tests.support.simulation.session import open_session, request_scenarios, run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]
ALL = GROUPS["all"]
THREE = ("write-1u", "write-10u", "read-1u")
"""A cheaper suite."""
SLOWER_BY_S = 0.063
"""A simulated writer needs 95 ms for a write and its think time, so that this costs 40 % of its throughput."""


@pytest.fixture
def store():
    return RunStore(Path("results"))


def latest_suite(store):
    return suites_among(store.runs())[0]


def compare_latest_suite(store):
    return compare_with_previous(store, latest_suite(store).runs[0].id, with_its_suite=True)


def command(capsys, line):
    capsys.readouterr()
    code = cli.main(line.split())
    printed = capsys.readouterr()
    return code, printed.out + printed.err


async def suite_in_dashboard(cluster, flags="--duration 1"):
    async with open_session(flags, cluster, interactive=True) as opened:
        return await request_scenarios(*opened, THREE)


def changes_are_from(results, earlier):
    ends = [result.comparison and result.comparison.kept_at for result in results]
    return ends == pytest.approx([result.outcome.ended for result in earlier], abs=0.01)


async def test_each_suite_starts_from_the_seeded_data_which_its_scenarios_share(store):
    async with SimulatedCluster() as cluster, open_session("--duration 1", cluster, interactive=True) as opened:
        first = await request_scenarios(*opened, ALL)
        await request_scenarios(*opened, ("write-10u",), ("read-1u",))
        second = await request_scenarios(*opened, ALL)
    for suite in (first, second):
        keys = [result.entries_before for result in suite]
        assert [result.name for result in suite] == list(ALL)
        assert FEW_KEYS == keys[0] < keys[1] < keys[2] == keys[3] == keys[4]
    assert changes_are_from(second, first), "and not from the single runs between them"
    assert all(shown_comparison(result) is not None for result in second)
    newer, older = suites_among(store.runs())
    assert [run.id for run in older.runs] == [result.run_id for result in first]
    assert [run.id for run in newer.runs] == [result.run_id for result in second]
    assert store.find("latest").id == second[-1].run_id


async def test_no_cleanup_keeps_the_keys_and_the_refusal_says_what_to_do(store):
    flags = "--duration 1 --no-cleanup"
    async with SimulatedCluster() as cluster, open_session(flags, cluster, interactive=True) as opened:
        first = await request_scenarios(*opened, ALL)
        second = await request_scenarios(*opened, ALL)
    assert second[0].entries_before > first[-1].entries_before
    assert not any(map(shown_comparison, second))
    with pytest.raises(
        NoBaselineError, match=rf"keys at start: {FEW_KEYS} against \d+: start both from the seeded data"
    ):
        compare_latest_suite(store)


async def test_a_queued_suite_keeps_its_order_beside_single_scenarios(store):
    async with SimulatedCluster() as cluster, open_session("--duration 1", cluster, interactive=True) as opened:
        session, recorded = opened
        runner = ActivityRunner(session, Activity("waiting", lambda session: asyncio.sleep(1)))
        for names in (("mixed-10u",), ("write-stress-10u",), ALL, ("read-1u",), ALL):
            runner.run_or_queue_scenarios(names)
        await recorded.until(lambda: len(recorded.of(ScenarioEnded)) == 6 and not runner.busy)
    results = [event.result for event in recorded.of(ScenarioEnded)]
    assert [result.name for result in results] == ["write-stress-10u", *ALL]
    assert results[1].entries_before == FEW_KEYS < results[-1].entries_before
    assert list(latest_suite(store).last_repeats) == list(ALL)


LACKING_ROWS = {"stopped": ((THREE[2],), "only on the new side"), "killed": ((THREE[1],), "not comparable")}


@pytest.mark.parametrize("mishap", ["stopped", "killed", "other settings"])
async def test_the_changes_are_from_the_last_comparable_suite_of_any_session(store, mishap):
    async with SimulatedCluster() as cluster:
        await suite_in_dashboard(cluster, "--duration 2")
        comparable = await suite_in_dashboard(cluster, "--duration 2")
        flags = "--duration 2 --payload 2KB" if mishap == "other settings" else "--duration 2"
        async with open_session(flags, cluster, interactive=True) as (session, recorded):
            runner = ActivityRunner(session, Activity("waiting", lambda session: asyncio.sleep(0)))
            runner.run_or_queue_scenarios(THREE)
            await recorded.until(lambda: len(recorded.of(ScenarioStarted)) == 2)
            await asyncio.sleep(0.5)
            if mishap == "stopped":
                runner.stop()
            elif mishap == "killed":
                runner.cause_fault(FaultKind.KILL, cluster.leader, True)
                await asyncio.sleep(1)
                session.cluster.incidents.fault_tracker.undo_all(by=BY_USER)
            await recorded.until(lambda: not runner.busy)
        results = await suite_in_dashboard(cluster, "--duration 2")
    compared = compare_latest_suite(store)
    disturbed = suites_among(store.runs())[1]
    first, *_ = compared.comparisons
    if mishap == "other settings":
        assert changes_are_from(results, comparable)
        assert [comparison.old.ids for comparison in compared.comparisons] == [(run.run_id,) for run in comparable]
        assert first.notes[0] == f"skipped {disturbed.id}, as not comparable"
    else:
        assert first.old.ids == (disturbed.runs[0].id,)
        assert results[0].comparison.kept_at == disturbed.runs[0].ended
        assert results[1].comparison is None
        (lacking,) = compared.problems
        assert (lacking.titles, lacking.reason) == LACKING_ROWS[mishap]


async def test_the_first_suite_has_nothing_to_compare_with(store):
    async with SimulatedCluster() as cluster:
        results = await suite_in_dashboard(cluster)
    assert not any(result.comparison for result in results)
    with pytest.raises(NoBaselineError, match="Run it again after a change"):
        compare_latest_suite(store)


@pytest.mark.parametrize("repeat", [1, pytest.param(3, marks=pytest.mark.slow)])
async def test_slower_writes_give_the_reads_a_change_with_both_key_counts_and_no_verdict(store, repeat):
    flags = f"--duration 2 --repeat {repeat}"
    async with SimulatedCluster() as cluster:
        await run_command(f"{flags} --label before", cluster)
        cluster.write_delay_s = SLOWER_BY_S
        async with open_session(flags, cluster, interactive=True) as (session, recorded):
            runner = ActivityRunner(session, Activity("waiting", lambda session: asyncio.sleep(0)))
            runner.run_or_queue_scenarios(ALL)
            await recorded.until(lambda: len(recorded.of(ScenarioEnded)) == 5 * repeat and not runner.busy)
    after = {result.name: result for result in session.result.scenarios}
    changes = {change.measure: change.change for change in shown_comparison(after["write-10u"]).changes}
    assert changes["rps"] == pytest.approx(-0.4, abs=0.05)
    assert differing_key_counts(after["write-1u"]) is None
    marks = find_marks(store, [result.run_id for result in after.values()], lambda: True)
    compared = {one.name: one for one in compare_latest_suite(store).comparisons}
    assert list(compared) == list(ALL)
    for name in ("read-1u", "read-10u"):
        result = after[name]
        assert shown_comparison(result) is not None
        assert differing_key_counts(result) == (result.comparison.entries_before, result.entries_before)
        assert result.run_id not in marks
        assert {metric.verdict for metric in compared[name].metrics} == {ComparisonVerdict.KEYS_DIFFER}


async def test_two_scenarios_with_one_name_are_each_compared_with_their_own_earlier_run(store):
    flags = "--users 4 --duration 1"
    async with SimulatedCluster() as cluster, open_session(flags, cluster, interactive=True) as opened:
        for _ in range(2):
            await request_scenarios(*opened, ALL)
    compared = compare_latest_suite(store)
    assert not compared.problems
    assert [one.title for one in compared.comparisons[:2]] == ["write-4u (write-1u)", "write-4u (write-10u)"]
    assert [(one.name, one.old.runs, one.new.runs) for one in compared.comparisons[:2]] == [("write-4u", 1, 1)] * 2


async def test_the_commands_take_a_suite_as_a_whole(store, capsys):
    async with SimulatedCluster() as cluster:
        await run_command("--duration 2", cluster)
        cluster.begin_anew(None)
        cluster.write_delay_s = SLOWER_BY_S
        await run_command("--duration 2", cluster)
    new, old = suites_among(store.runs())
    assert re.fullmatch(r"[\dT.-]+-suite-small", new.id)
    assert command(capsys, f"runs label {old.id} before") == (0, f"{old.id} is labelled: before\n")
    assert command(capsys, f"runs label {new.id[11:]} after")[0] == 0
    listed = json.loads(command(capsys, "runs --json")[1])["runs"]
    assert [(run["suite"], run["label"]) for run in listed] == [(new.id, "after")] * 5 + [(old.id, "before")] * 5
    assert re.search(
        rf"(?m)^{new.id} +after .*passed.* \(5 scenarios\)\n  {new.runs[0].id} ", command(capsys, "runs")[1]
    )

    code, text = command(capsys, "compare before..after --fail-on worse")
    assert code == 8, text
    # About half of the mix's writes are redirected, and so delayed twice. The larger change is named first.
    write_first = r"write-10u is 4.1× slower, and mixed writes [\d.]+×"
    mix_first = r"mixed writes are [\d.]+× slower, and write-10u 4.1×"
    assert re.match(rf"worse: ({write_first}|{mix_first})\n", text)
    assert re.findall(r"(?m)^(\S+(?: \w+s)?)(?: +[\d,.]+){2} ", text) == [
        *ALL[:-1],
        "mixed-10u reads",
        "mixed-10u writes",
    ]
    assert re.search(r"(?m)^write-1u .*× slower \? small sample\b", text)
    assert command(capsys, "compare --fail-on worse") == (code, text)
    assert len(text.splitlines()) <= 24
    assert command(capsys, f"compare {old.id} {new.id}")[1] in text

    assert "5 scenarios" in command(capsys, f"runs show {new.id}")[1]
    code, report = command(capsys, f"report {new.id} --format markdown")
    assert code == 0, text
    assert all(run.id in report for run in new.runs)
    assert "not compared" not in report
    assert command(capsys, "runs show suite")[0] == 2, "it fits both"
    assert f"such as {new.runs[0].id}" in command(capsys, f"check {new.id}")[1]
    assert command(capsys, f"runs rm {old.id} --yes")[0] == 0
    assert [suite.id for suite in suites_among(store.runs())] == [new.id]


@pytest.mark.parametrize("is_aborted", [False, True])
async def test_a_loss_in_the_first_run_is_at_the_top_of_all_that_shows_the_suite(store, capsys, is_aborted):
    writes = WritesOfTheRun()

    def lose_the_third_write(servers, number, namespace, key, value):
        if writes.takes(namespace, key) and writes.count == 3:
            servers.lose(namespace, key, 0, 1, 2)

    async with SimulatedCluster(rule=lose_the_third_write) as cluster:
        ended = await run_command("--duration 1 --wait 5", cluster)
    assert ended.exit_code == EXIT_DATA_LOSS
    suite = latest_suite(store)
    if is_aborted:
        last = suite.runs[-1]
        write_manifest(store.folder / last.id, structs.replace(last, complete=False, metrics=ManifestMetrics()))
    assert re.search(rf"(?m)^{suite.id} .* failed: ", command(capsys, "runs")[1])
    assert command(capsys, f"runs show {suite.id}")[1].startswith("failed")
    assert "❌ failed" in command(capsys, f"report {suite.id} --format markdown")[1].splitlines()[0]
    assert "<failure" in command(capsys, f"report {suite.id} --format junit")[1]
    assert next(row for row in list_runs(store).rows if row.suite).marker is RunMarker.FAILED


async def test_a_label_wins_over_a_part_of_a_suites_id(store, capsys):
    async with SimulatedCluster() as cluster:
        await run_command("--duration 1 --scenario read-1u --label suite", cluster)
        cluster.begin_anew(None)
        await run_command("--duration 1 --scenario read-1u --label other", cluster)
        await run_command("--duration 1 --scenario read-1u --scenario read-10u", cluster)
    code, text = command(capsys, "compare suite other")
    assert code == 0, text
    assert "old: suite, 1 run" in text


async def test_one_scenario_or_a_series_is_no_suite(store):
    async with SimulatedCluster() as cluster:
        await run_command("--duration 1 --scenario read-1u --repeat 2", cluster)
        await run_command("--duration 1 --scenario read-1u --scenario write-1u --users 1,2", cluster)
    assert store.runs()
    assert not suites_among(store.runs())


@pytest.mark.parametrize("is_killed", [True, False])
async def test_the_summary_of_a_suite_names_its_leader_changes(is_killed):
    async with SimulatedCluster() as cluster, open_session("--duration 3", cluster, interactive=True) as opened:
        session, recorded = opened
        suite = asyncio.create_task(request_scenarios(*opened, THREE))
        await recorded.until(lambda: len(recorded.of(ScenarioStarted)) == 2)
        await asyncio.sleep(0.5)
        if is_killed:
            session.cluster.incidents.fault_tracker.inject(FaultKind.KILL, cluster.leader, BY_USER)
            await asyncio.sleep(1.5)
            session.cluster.incidents.fault_tracker.undo_all(by=BY_USER)
        await suite
    text = session_text(session_page(session.result), "", PLAIN)
    assert ("3 runs, 1 election in them\n" if is_killed else "\nno leader change in these runs\n") in text
    assert bool(re.search(r"\n\d\d:\d\d:\d\d: \S+ elected in term \d+ after [\d.]+ s; kill ", text)) == is_killed


async def test_the_summary_after_a_second_suite_has_the_verdict_and_then_the_comparison(store, capsys):
    async with SimulatedCluster() as cluster, open_session("--duration 1", cluster, interactive=True) as opened:
        first = await request_scenarios(*opened, ALL)
        assert overview_of_suite(store, first[-1].run_id) is None
        code, refusal = command(capsys, "compare")
        assert (code, "no earlier suite is saved" in refusal) == (2, True)
        cluster.write_delay_s = SLOWER_BY_S
        second = await request_scenarios(*opened, ALL)
    overview = overview_of_suite(store, second[-1].run_id)
    lines = session_text(session_page(opened[0].result), "", PLAIN, overview).splitlines()
    answer, *rows = command(capsys, "compare")[1].splitlines()[:8]
    assert lines[0].startswith("✓ passed")
    assert lines.count(f"✗ {answer}") == 1
    assert lines[lines.index(f"✗ {answer}") + 1 :][:7] == rows
    old, new = lines[-1].removeprefix("suites: ").split(" → ")
    assert old != new
    assert answer.startswith(second[1].comparison.answer.replace("writes are", "write-10u is"))


async def test_a_headless_suite_ends_with_its_comparison_only_on_a_terminal(monkeypatch):
    flags = "--duration 1 --scenario write-1u --scenario read-1u"
    async with SimulatedCluster() as cluster:
        await run_command(flags, cluster)
        cluster.begin_anew(None)
        in_pipe = (await run_command(flags, cluster)).stdout
        cluster.begin_anew(None)
        monkeypatch.setattr("confman_tui.printing.line_printer.terminal_of", lambda stream: PLAIN)
        on_terminal = (await run_command(flags, cluster)).stdout
    assert in_pipe.startswith("passed")
    assert in_pipe.count("\nread-1u ") == 1
    assert re.match(r"(?s)✓ passed.*\nread-1u [^\n]*│[^\n]* no clear change.*\nsuites: ", on_terminal), on_terminal


async def test_compare_alone_marks_a_row_that_a_suite_lacks_and_exits_by_the_verdict(store, capsys):
    async with SimulatedCluster() as cluster:
        for flags in ("--scenario read-1u --label first", "--scenario read-10u --label second"):
            await run_command(f"--duration 1 --scenario write-1u {flags}", cluster)
            cluster.begin_anew(None)
    code, text = command(capsys, "compare --fail-on worse")
    assert code == 0
    assert re.search(r"(?m)^read-10u .*only on the new side", text)
    assert command(capsys, "compare first..second")[0] == 2


async def test_each_suite_is_listed_with_its_own_commit_and_the_p50_of_its_reads(store, capsys):
    first = commit_all(Path())
    async with SimulatedCluster() as cluster, open_session("--duration 1", cluster, interactive=True) as opened:
        await request_scenarios(*opened, ("read-1u", "read-10u"))
        second = commit_all(Path())
        one_user, _ = await request_scenarios(*opened, ("read-1u", "read-10u"))
    assert [run.git_commit for run in store.runs()] == [second, second, first, first]
    listed = command(capsys, "runs")[1]
    p50 = milliseconds(one_user.outcome.p50_us)
    assert re.search(rf"(?m)^{latest_suite(store).id} +{second[:7]} .* - +r {p50} +- ", listed), listed
    assert listed.splitlines()[-1] == "a suite's p50: r is read-1u"


async def test_a_series_says_that_think_time_caps_it_and_its_compared_rows_name_their_step(store, capsys):
    async with SimulatedCluster() as cluster:
        for label in ("before", "after"):
            await run_command(f"--scenario write-10u --payload 1KB,10KB --step 1 --label {label}", cluster)
            cluster.begin_anew(None)
    assert "think time caps throughput in every step, so go by p50\n" in command(capsys, "runs show latest")[1]
    assert re.findall(r"(?m)^write-10u (\d+ KB) ", command(capsys, "compare before..after")[1]) == ["1 KB", "10 KB"]


@pytest.mark.parametrize(
    ("flags", "role"),
    [("read-1u --reads leader", "leader"), ("read-1u --reads followers", "follower"), ("read-10u", None)],
)
async def test_a_run_saves_the_role_of_the_only_node_that_it_read_from(store, flags, role):
    async with SimulatedCluster() as cluster:
        await run_command(f"--duration 1 --scenario {flags}", cluster)
    run = store.find("latest")
    assert run.result().read_role == role
    as_in_early_version = json.loads(run.path("summary.json").read_text()) | {"version": "0.9.0"}
    del as_in_early_version["read_role"]
    run.path("summary.json").write_text(json.dumps(as_in_early_version))
    assert run.result().read_role == role


async def test_a_comparison_names_the_builds_of_nodes_that_were_restarted_between_two_suites(store, capsys):
    process = {"pid": os.getpid(), "identity": identity_of(os.getpid()), "is_complete": True, "is_outdated": False}
    async with SimulatedCluster() as cluster, open_session("--duration 1", cluster, interactive=True) as opened:
        connection = opened[0].cluster
        for content_hash in ("3f9a21aa", "c07d4ebb"):
            build = NodeBuild(started=opened[0].clock(), hash=content_hash, **process)
            connection.node_reader.builds |= dict.fromkeys(connection.nodes, build)
            await request_scenarios(*opened, ("read-1u", "read-10u"))
    for flags in ("", " --markdown", " --json"):
        assert re.search(r"build 3f9a21 (→|\\u2192) c07d4e", command(capsys, f"compare{flags}")[1])


async def test_a_suite_records_the_audit_trail_that_it_began_with_and_its_comparison_names_it(store, capsys):
    async with SimulatedCluster() as cluster, open_session("--duration 2", cluster, interactive=True) as opened:
        session = opened[0]
        for events in (1_200, 6_900):
            snapshot = LoggedEvent(
                session.clock(), cluster.leader, ElectionEventKind.SNAPSHOT, None, "", size_bytes=9, audit_events=events
            )
            session.cluster.incidents.record_and_emit(RaftEventsLogged((snapshot,)))
            await request_scenarios(*opened, ("write-10u", "read-1u"))
            cluster.write_delay_s = SLOWER_BY_S
    assert [run.trail_before.events for run in store.runs()] == [6_900, 6_900, 1_200, 1_200]
    writes, _ = compare_latest_suite(store).comparisons
    assert writes.metric("p50_us").verdict is ComparisonVerdict.WORSE
    assert "audit trail at the start: 1,200 → 6,900 events" in command(capsys, "compare")[1]
