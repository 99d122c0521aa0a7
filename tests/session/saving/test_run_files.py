"""Whichever kind of incident a run had, its timeline's final rows have it."""

import csv

import pytest

from confman_tui.results.disruptions import Outage
from confman_tui.session.saving.run_files import RunFiles
from tests.support import result_samples
from tests.support.load_runs import plan
from tests.support.result_samples import NODES, START


@pytest.mark.parametrize(
    ("was_flagged", "outages", "elections", "flags", "marks"),
    [
        (True, [], [], "000", ""),
        (False, [Outage(START + 1.1, 0.5, 0.1)], [], "010", "0.50 s without writes"),
        (False, [], [result_samples.election()], "000", "leader "),
    ],
    ids=["a downtime that was withdrawn", "a downtime within one second", "an election without downtime"],
)
async def test_each_kind_of_incident_alone_is_published(tmp_path, was_flagged, outages, elections, flags, marks):
    said = []
    settings = result_samples.settings_for(tmp_path)
    files = RunFiles(plan(), settings, None, "write-10u", "write-10u", NODES, START, said.append)
    for second in range(3):
        files.timeline.append_row(result_samples.sample(second), has_write_downtime=was_flagged)
    files.close()
    (published,) = files.publish(result_samples.outcome(files=()), said.append).files
    files.remove_scratch()
    await files.add_incidents(outages, elections, START + 60, said.append)
    rows = list(csv.DictReader(published.read_text().splitlines()))
    assert "".join(row["without_writes"] for row in rows) == flags
    assert marks in "".join(row["marks"] for row in rows)
    assert not any(said)


async def test_a_run_that_could_not_publish_leaves_an_earlier_runs_timeline_alone(tmp_path):
    said = []
    settings = result_samples.settings_for(tmp_path)
    (unreadable := tmp_path / "unreadable/small-write-10u_stats.csv").mkdir(parents=True)
    for of_locust in ((), (unreadable,)):
        files = RunFiles(plan(), settings, None, "write-10u", "write-10u", NODES, START, said.append)
        files.timeline.append_row(result_samples.sample(0))
        files.close()
        outcome = files.publish(result_samples.outcome(files=of_locust), said.append)
        files.remove_scratch()
    assert outcome.files == ()
    earlier = tmp_path / "small-write-10u_timeline.csv"
    before = earlier.read_bytes()
    await files.add_incidents([Outage(START, 0.5, 0.1)], [], START + 1, said.append)
    assert earlier.read_bytes() == before
