"""A run's timeline has each incident in the seconds in which the result has it."""

import csv

import pytest

from confman_tui.results.formatting import from_iso
from confman_tui.results.timeline.run_timeline import shown_elected_at
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys"), pytest.mark.heavy]


@pytest.mark.parametrize(
    ("kill_at", "outage_s"),
    [(1, 1.5), (1.1, 1.8), (1.9, 0.6), (2.5, 1.35)],
    ids=["from a second's edge", "ends late in a second", "begins late in a second", "ends just before the load"],
)
async def test_the_rows_agree_with_the_result(tmp_path, kill_at, outage_s):
    async with SimulatedCluster(outage_s=outage_s) as cluster:
        ended = await run_command(f"--scenario write-10u --duration 4 --faults 'kill leader @{kill_at}s'", cluster)
    (outage,) = ended.result.outages
    (election,) = ended.result.elections
    published, saved = sorted(tmp_path.rglob("*_timeline.csv"), key=lambda path: len(path.parts))
    assert published.read_bytes() == saved.read_bytes()
    rows = list(csv.DictReader(saved.read_text().splitlines()))
    first = from_iso(rows[0]["time"])

    def second_of(at):
        return int(at - first)

    def seconds_with(column, text):
        return [second for second, row in enumerate(rows) if text in row[column]]

    assert seconds_with("without_writes", "1") == list(range(second_of(outage.start), second_of(outage.end) + 1))
    assert seconds_with("marks", f"{outage.seconds:.2f} s without writes") == [second_of(outage.end)]
    assert seconds_with("marks", "leader ") == [second_of(shown_elected_at(election))]
    assert seconds_with("marks", "kill ") == [second_of(outage.fault.at)]


async def test_a_run_without_a_folder_has_them_in_its_published_timeline(tmp_path):
    (tmp_path / "results").mkdir()
    (tmp_path / "results/runs").write_text("in the way")
    async with SimulatedCluster(outage_s=1.8) as cluster:
        for _ in range(2):
            ended = await run_command("--scenario write-10u --duration 4 --faults 'kill leader @1.1s'", cluster)
    (outage,) = ended.result.outages
    (published,) = tmp_path.rglob("*_timeline*.csv")  # the second run knew the first one's file for its own
    rows = list(csv.DictReader(published.read_text().splitlines()))
    assert [row["without_writes"] for row in rows[:4]] == ["0", "1", "1", "0"]
    assert f"{outage.seconds:.2f} s without writes" in rows[2]["marks"]
    assert "leader " in rows[2]["marks"]
