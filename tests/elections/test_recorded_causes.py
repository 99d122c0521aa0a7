"""Real clusters whose cause is known: the scoreboard's, and a real Confman's as 0.8.0 saved them."""

import json
import tarfile
from dataclasses import replace
from pathlib import Path

import pytest

from confman_tui.commands.run_listing import run_details_json, run_details_text
from confman_tui.storage.runs.run_store import RunStore
from tests.support.scoreboard import Outcome, saved_recordings, table

CONFMAN = Path(__file__).parents[1] / "data" / "confman-outside-causes.tar.xz"
"""Cut down to the events that concern elections. ``nodes.log`` has the lines of the nodes' own files."""
RESULTS = Path(__file__).parents[1] / "benchmarks" / "README.md"
CONFMANS_CAUSES = {
    **{f"all-cut-{load}": "links" for load in ("load", "quiet", "reads")},
    **{f"followers-killed-{load}": "no_quorum" for load in ("load", "quiet", "reads")},
    **{f"leader-cut-{load}": "leader_cut_off" for load in ("load", "quiet", "reads")},
    **dict.fromkeys(("frozen-load", "frozen-quiet"), "leader_silent"),
    **dict.fromkeys(("killed-load", "killed-quiet"), "leader_ended"),
    **dict.fromkeys(("terminated-load", "terminated-quiet"), "leader_left"),
    **dict.fromkeys(("slow-links-load", "slow-links-quiet"), "links"),
    **dict.fromkeys(("restarted-quiet", "wiped-quiet"), "restart"),
    "overload-load": "overload",
    "disk-load": "slow_disk",
    "disk-quiet": None,
    "follower-cut-load": None,
}


@pytest.mark.parametrize("with_logs", [True, False])
def test_no_recording_gets_a_wrong_cause_or_lacks_the_true_one(with_logs):
    wrong = [found.name for found in saved_recordings() if Outcome.WRONG in found.outcomes(with_logs=with_logs)]
    assert wrong == []


def test_the_scoreboard_notices_a_wrong_cause_and_a_wrong_node():
    killed = next(found for found in saved_recordings() if found.cause == "leader_ended")
    for falsified in (replace(killed, cause="links"), replace(killed, node="http://elsewhere")):
        assert next(falsified.outcomes(with_logs=True)) is Outcome.WRONG


def test_other_never_counts_as_the_true_cause():
    listed = next(found for found in saved_recordings() if next(found.outcomes(with_logs=True)) is Outcome.LISTED)
    assert next(replace(listed, cause="other").outcomes(with_logs=True)) is Outcome.WRONG


def test_the_benchmarks_results_have_the_scoreboards_figures():
    assert table(saved_recordings()) in RESULTS.read_text()


@pytest.fixture(scope="module")
def confman_runs(tmp_path_factory):
    folder = tmp_path_factory.mktemp("confman")
    with tarfile.open(CONFMAN) as archive:
        for member in archive:
            for place in ("with-logs", "without-logs"):
                if place == "with-logs" or not member.name.endswith("nodes.log"):
                    (folder / place / member.name).parent.mkdir(parents=True, exist_ok=True)
                    (folder / place / member.name).write_bytes(archive.extractfile(member).read())
    return lambda name, place="with-logs": RunStore(folder / place / name).find("latest")


@pytest.mark.parametrize("place", ["with-logs", "without-logs"])
@pytest.mark.parametrize("name", CONFMANS_CAUSES)
def test_a_real_confman_gets_its_true_cause_first_and_with_direct_evidence_alone(confman_runs, name, place):
    cause = CONFMANS_CAUSES[name]
    if cause == "leader_left" and place == "without-logs":
        cause = "leader_ended"
    shown = json.loads(run_details_json(confman_runs(name, place)))
    incidents = shown["result"] or shown
    stalls = [found for found in incidents["elections"] if found["stalled"] and found["serving_s"]]
    elections = [found for found in incidents["elections"] if found not in stalls]
    outages = [found for found in incidents["outages"] if found["diagnosis"]]
    is_direct = cause not in ("overload", "slow_disk") and (cause, place) != ("links", "without-logs")
    ends = {(found["diagnosis"]["causes"][0], found["diagnosis"]["causes"][-1]) for found in elections + outages}
    assert ends == ({(cause, cause if is_direct else "other")} if cause else set())
    assert all(cause in stall["diagnosis"]["causes"] for stall in stalls)
    assert not any("coincided" in found["explanation"] for found in elections)


def test_a_hanging_disk_is_named_in_place_of_a_longer_request_timeout(confman_runs):
    text = " ".join(run_details_text(confman_runs("disk-load"), verbose=True).split())
    assert "took at least 10.0 s. Usual causes: a slow disk, or something else." in text
    assert "try --request-timeout" not in text
    assert "try --request-timeout" in " ".join(run_details_text(confman_runs("overload-load"), verbose=True).split())
