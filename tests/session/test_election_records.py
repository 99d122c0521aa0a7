"""The events of a live session's elections, in a simulation."""

import asyncio
import json
from pathlib import Path

import pytest

from confman_tui.commands.run_listing import run_details_json
from confman_tui.elections.diagnosis.first_signs import diagnose
from confman_tui.elections.events import ElectionEventKind, LoggedEvent, RaftLibrary
from confman_tui.session.events import (
    ElectionAdvanced,
    ElectionEventsAdded,
    EvidenceRecorded,
    RaftEventsLogged,
)
from confman_tui.session.monitors.election_records import FINAL_AFTER_S
from confman_tui.storage.files.event_lines import EventLines, LineDecoder
from confman_tui.storage.runs.loader import open_run
from confman_tui.storage.runs.run_store import RunStore
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import open_session, run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]


async def test_an_elections_record_is_in_the_json_and_in_the_saved_run():
    async with SimulatedCluster() as cluster:
        ended = await run_command("--scenario write-1u --duration 5 --faults 'kill leader @1s for 2s' --json", cluster)
    (election,) = ended.document["scenarios"][0]["elections"]
    kinds = [event["kind"] for event in election["events"]]
    assert kinds.index("fault") < kinds.index("leader_lost") < kinds.index("win") < kinds.index("first_write")
    assert " was killed." in election["explanation"]
    (saved,) = RunStore(Path("results")).find("latest").result().elections
    assert saved.events == ended.result.elections[0].events


async def test_a_drills_json_has_each_rounds_events():
    async with SimulatedCluster() as cluster:
        ended = await run_command("drill --rounds 1 --users 1 --json", cluster)
    (round_,) = ended.document["rounds"]
    assert [event["node"] for event in round_["election"]["events"] if event["kind"] == "win"] == [round_["new_leader"]]


async def test_a_logged_event_reaches_an_election_in_progress_and_one_that_has_ended():
    async with SimulatedCluster(outage_s=3) as cluster, open_session("", cluster) as (session, recorded):
        incidents = session.cluster.incidents
        follower = next(node for node in cluster.urls if node != cluster.leader)
        cluster.crash(cluster.leader, "a bug")
        await asyncio.sleep(1)
        logged_at = cluster.now()

        async def log(kind):
            incidents.record_and_emit(RaftEventsLogged((LoggedEvent(logged_at, follower, kind, RaftLibrary.DEMO, ""),)))
            await asyncio.sleep(0.5)

        await log(ElectionEventKind.TIMEOUT)
        assert "timeout" in {event.kind for event in recorded.of(ElectionAdvanced)[-1].election.events}
        await asyncio.sleep(4)
        await log(ElectionEventKind.PRE_VOTE)
        assert incidents.elections == [recorded.of(ElectionEventsAdded)[-1].election]
        await asyncio.sleep(FINAL_AFTER_S)
        assert {"timeout", "pre_vote", "win"} <= {event.kind for event in incidents.elections[0].events}


async def test_a_crash_is_diagnosed_and_its_saved_evidence_gives_the_same_diagnosis():
    async with SimulatedCluster() as cluster:
        leader = cluster.leader
        asyncio.get_running_loop().call_later(4, cluster.crash, leader, "a bug")
        ended = await run_command("watch --for 12s --json", cluster)
    run = RunStore(Path("results")).find("latest")
    (election,) = json.loads(run_details_json(run))["elections"]
    assert (election["diagnosis"]["causes"], election["diagnosis"]["node"]) == (["leader_ended"], leader)
    printed = [line for line in map(json.loads, ended.stdout.splitlines()) if line["event"] == "election"]
    assert printed[-1]["diagnosis"]["causes"] == ["leader_ended"]
    *_, (_, saved) = EventLines(run.folder / "events.ndjson.gz", LineDecoder([EvidenceRecorded]))
    assert diagnose(saved.evidence) == open_run(run).run_timeline().elections[0].diagnosis


async def test_downtime_whose_election_outlasts_the_run_has_a_diagnosis_of_its_own():
    async with SimulatedCluster() as cluster:
        for follower in set(cluster.urls) - {cluster.leader}:
            asyncio.get_running_loop().call_later(6, cluster.crash, follower, "a bug")
        ended = await run_command("--scenario write-1u --duration 15 --json", cluster)
    (outage,) = ended.document["scenarios"][0]["outages"]
    assert (outage["lasting"], outage["diagnosis"]["causes"]) == (True, ["no_quorum"])
