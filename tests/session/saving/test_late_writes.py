"""When a session reads refused writes once more, and where late phantoms are reported."""

import asyncio
import csv
import gc
import json
import weakref

import pytest

from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_INCONCLUSIVE, EXIT_INTERRUPTED, Reason
from confman_tui.session.events import (
    LateWritesFound,
    Level,
    NoticeGiven,
    Phase,
    PhaseChanged,
    SampleRecorded,
    VerificationEnded,
)
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.session.saving.late_writes import LateWriteCheck
from confman_tui.storage.runs.run_store import RunStore
from tests.support.lying_servers import Whole, WritesOfTheRun
from tests.support.simulation.light import FEW_KEYS
from tests.support.simulation.session import open_session

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

REFUSED_AT = 2
"""The number of the run's write that is refused."""


class Refuses:
    """Refuses one write of the run, which is nowhere then. ``hide``: it is there once its namespace was read back."""

    def __init__(self, *, hide):
        self._hide = hide
        self._writes = WritesOfTheRun()
        self.refused: list[tuple[tuple[str, str], str]] = []

    def __call__(self, trio, number, namespace, key, value):
        if not self._writes.takes(namespace, key) or self._writes.count != REFUSED_AT:
            return None
        self.refused.append(((namespace, key), value))
        if self._hide:
            trio.redact(namespace, key, value)
        else:
            trio.lose(namespace, key, 0, 1, 2)
        return "refuse"


async def test_refused_writes_are_read_once_more_before_their_data_is_removed(tmp_path):
    """Two runs on the seeded data each: what the first left is removed before the second."""
    rule = Refuses(hide=True)
    async with Whole(rule) as cluster, open_session("--duration 400ms --repeat 2", cluster) as (session, recorded):
        await run_scenarios_in_turn(session, ["write-1u"])
        (found,) = recorded.of(LateWritesFound)
        at = recorded.events.index(found)
        verified = [n for n, event in enumerate(recorded.events) if isinstance(event, VerificationEnded)]
        assert verified[0] < at < verified[1]
        await session.check_late_writes()
    ((place, _),) = rule.refused
    assert [one.key for one in found.keys] == ["/".join(place)]
    (result,) = session.result.scenarios
    assert result.verification is not None
    assert (result.verification.phantom, result.verification.late, result.verification.refused) == (1, 1, 1)
    document = json.loads((tmp_path / "results" / "small-write-1u_summary.json").read_text())
    assert document["verification"]["late"] == 1
    (example,) = [finding["example"] for finding in document["findings"] if finding["example"]]
    assert (example["kind"], example["key"], len(example["wrong_nodes"])) == ("late phantom", "/".join(place), 3)
    assert [step["outcome"] for step in example["steps"]] == ["rejected"]
    assert example["steps"][0]["nodes"][0] in example["wrong_nodes"]
    with (tmp_path / "results" / "small-write-1u_lost.csv").open(newline="") as stream:
        (row,) = csv.DictReader(stream)
    assert (row["namespace"], row["key"], row["verdict"]) == (*place, "late phantom")
    own = RunStore(tmp_path / "results").find(result.parts[0].run_id)
    assert own.manifest.metrics.verdict == "1 refused write present"
    kept = own.result()
    assert kept is not None
    assert kept.verification is not None
    assert kept.verification.late == 1
    assert session.result.verdict.exit_code == EXIT_DATA_LOSS
    assert len(recorded.of(LateWritesFound)) == 1, "reported once"


async def test_a_run_with_a_refused_write_does_not_stay_in_memory(monkeypatch):
    add_run, runs = LateWriteCheck.add_run, []

    async def add_and_follow(check, run, *others):
        runs.append(weakref.ref(run))
        await add_run(check, run, *others)

    monkeypatch.setattr(LateWriteCheck, "add_run", add_and_follow)
    rule = Refuses(hide=False)
    async with Whole(rule) as cluster, open_session("--duration 400ms --repeat 3", cluster) as (session, _):
        await run_scenarios_in_turn(session, ["write-1u"])
        gc.collect()
        assert len(rule.refused) == 1
        assert runs[0]() is None


async def test_the_end_waits_as_long_as_was_asked_for_unless_the_program_is_to_end_now(tmp_path):
    rule = Refuses(hide=False)
    async with Whole(rule) as cluster, open_session("--duration 400ms --late 1h", cluster) as (session, recorded):
        await run_scenarios_in_turn(session, ["write-1u"])
        waits = asyncio.create_task(session.check_late_writes())
        await recorded.until(
            lambda: any("late effects of rejected writes" in event.detail for event in recorded.of(PhaseChanged))
        )
        assert not waits.done()
        for place, value in rule.refused:
            cluster.nodes[1].entries[place] = value
        session.interrupt()
        await waits
    (found,) = recorded.of(LateWritesFound)
    assert list(found.keys[0].holds.values()) == ["nothing", "a refused value", "nothing"]
    assert session.result.verdict.exit_code == EXIT_DATA_LOSS
    assert {notice.level for notice in recorded.of(NoticeGiven)} <= {Level.INFO}
    phases = [event.phase for event in recorded.of(PhaseChanged)]
    assert Phase.CLEANING in phases, "the data goes all the same"


async def test_the_writes_of_an_interrupted_run_are_inconclusive(tmp_path):
    async with Whole() as cluster, open_session("--duration 60s", cluster) as (session, recorded):
        running = asyncio.create_task(run_scenarios_in_turn(session, ["write-1u"]))
        await recorded.until(lambda: any(event.sample.ok for event in recorded.of(SampleRecorded)))
        session.interrupt()
        (result,) = await running
    verified = result.verification
    assert verified is not None
    assert verified.acknowledged > 0
    assert (verified.checked, verified.unread, verified.inconclusive) == (0, len_of(verified) + FEW_KEYS, True)
    assert [reason.code for reason in session.result.verdict.failures] == [EXIT_INTERRUPTED, EXIT_INCONCLUSIVE]


def len_of(verified):
    return verified.acknowledged + verified.refused + verified.unknown


async def test_a_late_check_that_can_not_read_is_a_finding_of_the_command():
    async with Whole(Refuses(hide=False)) as cluster, open_session("--duration 400ms", cluster) as (session, _):
        await run_scenarios_in_turn(session, ["write-1u"])
        for listener in asyncio.get_running_loop().listeners.values():
            listener.accepts = False
            listener.reset_connections()
        await session.check_late_writes()
        assert Reason.LATE_CHECK_CUT_SHORT in [finding.word for finding in session.result.own_findings]
