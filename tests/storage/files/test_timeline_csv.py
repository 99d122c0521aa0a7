"""One row a second."""

import csv
import signal
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

from confman_tui.clients.failure_causes import Cause
from confman_tui.clients.metrics.activity import Durations
from confman_tui.core.errors import ResultsError
from confman_tui.results.disruptions import Outage
from confman_tui.results.formatting import from_iso
from confman_tui.results.timeline.incident_text import fault_text, rate_change_text
from confman_tui.storage.files.timeline_csv import TimelineWriter
from confman_tui.storage.files.timeline_incidents import add_incidents, election_mark
from tests.support import result_samples

_OPEN_LOOP = (
    "rate",
    "uncorrected_p50_us",
    "uncorrected_p99_us",
    "uncorrected_max_us",
    "not_started",
    "schedule_lag_ms",
)


def _rows(path):
    with path.open(newline="") as stream:
        return list(csv.DictReader(stream))


def test_a_row_has_the_seconds_metrics(tmp_path):
    path = tmp_path / "small-write-10u_timeline.csv"
    writer = TimelineWriter(path, result_samples.NODES)
    fault = result_samples.election().fault
    assert fault is not None
    marks = [fault_text(fault), election_mark(result_samples.election())]
    writer.append_row(result_samples.sample(0), result_samples.view(), marks, has_write_downtime=True)
    writer.append_row(result_samples.sample(1, p50_us=None, p95_us=None, p99_us=None, max_us=None, failed={}))
    assert writer.close() == path
    first, second = _rows(path)
    assert from_iso(first["time"]) == result_samples.START
    assert first["users"] == "10"
    assert (first["ok"], first["reads_ok"], first["writes_ok"]) == ("88", "3", "85")
    assert {cause: first[f"failed_{cause}"] for cause in Cause} == {
        c: "2" if c is Cause.TIMEOUT else "0" for c in Cause
    }
    assert [first[name] for name in ("p50_us", "p95_us", "p99_us", "max_us")] == ["34120", "81250", "110400", "160000"]
    assert (first["leader"], first["term"]) == (result_samples.NODES[0], "6")
    assert [first[f"state 127.0.0.1:{port}"] for port in (6100, 6200, 6300)] == ["leader", "follower", "refused"]
    assert [first[f"sent 127.0.0.1:{port}"] for port in (6100, 6200, 6300)] == ["90", "0", "0"]
    assert first["marks"] == "kill 127.0.0.1:6100 (drill); leader 127.0.0.1:6200, term 7"
    assert first["without_writes"] == "1"
    assert (first["in_flight"], first["oldest_in_flight_s"]) == ("4", "0.750")
    assert (first["engine_cpu"], first["hub_lag_ms"]) == ("0.310", "0.40")
    assert [second[name] for name in ("p50_us", "leader", "term", "marks", "without_writes")] == ["", "", "", "", "0"]
    assert {first[name] for name in _OPEN_LOOP} == {""}, "a closed loop has no schedule"


def test_a_row_of_an_open_loop(tmp_path):
    writer = TimelineWriter(tmp_path / "a_timeline.csv", result_samples.NODES)
    figures = {"uncorrected_p50_us": 900, "uncorrected_p99_us": 4_000, "uncorrected_max_us": 9_000}
    writer.append_row(
        result_samples.sample(0, rate=550.0, not_started=17, schedule_lag_s=0.25, **figures),
        marks=[rate_change_text(550.0)],
    )
    path = writer.close()
    assert path is not None
    [row] = _rows(path)
    assert [row[name] for name in _OPEN_LOOP] == ["550", "900", "4000", "9000", "17", "250.00"]
    assert row["marks"] == "rate 550/s"


def test_a_row_has_what_nodes_reported_since_the_one_before(tmp_path):
    writer = TimelineWriter(tmp_path / "a_timeline.csv", result_samples.NODES)
    quiet = result_samples.node_activity(heartbeats=Durations(), flushes=Durations(), to_candidate=2)
    metrics = dict(zip(result_samples.NODES, (result_samples.node_activity(), quiet), strict=False))
    writer.append_row(result_samples.sample(), metrics=metrics)
    path = writer.close()
    assert path is not None
    [row] = _rows(path)

    def cells(port):
        names = ("heartbeat_ms", "heartbeat_max_ms", "flush_ms", "flush_max_ms", "to_candidate", "log_cut_bytes")
        return [row[f"{name} 127.0.0.1:{port}"] for name in names]

    assert cells(6100) == ["3.50", "50.00", "20.00", "500.00", "0", "4096"]
    assert cells(6200) == ["", "", "", "", "2", "4096"]
    assert cells(6300) == [""] * 6


def test_the_final_downtime_replaces_what_was_known_during_the_run(tmp_path):
    writer = TimelineWriter(tmp_path / "a.csv", result_samples.NODES)
    for second in range(7):
        marks = ["rate 5/s"] if second == 2 else []
        writer.append_row(result_samples.sample(second), marks=marks, has_write_downtime=second in (2, 3))
    path = writer.close()
    before = _rows(path)
    start = result_samples.START
    outages = [Outage(start + 0.9, 1.5, 0.1), Outage(start + 2.5, 0.4, 0.1), Outage(start + 5.5, 2, 0.1, lasting=True)]
    add_incidents(path, outages, [], start + 7)
    rows = _rows(path)
    assert "".join(row["without_writes"] for row in rows) == "1110011"
    assert {second: row["marks"] for second, row in enumerate(rows) if row["marks"]} == {
        2: "rate 5/s; 1.50 s without writes (± 0.10 s); 0.40 s without writes (± 0.10 s)",
        6: "≥ 2.00 s without writes (± 0.10 s)",
    }
    rest = {"without_writes": "", "marks": ""}
    assert [row | rest for row in rows] == [row | rest for row in before]


def test_incidents_skip_a_removed_timeline_and_report_an_unreadable_one(tmp_path):
    add_incidents(tmp_path / "gone.csv", [], [], 0.0)
    assert list(tmp_path.iterdir()) == []
    with pytest.raises(ResultsError, match="can't be written"):
        add_incidents(tmp_path, [], [], 0.0)


def test_the_earlier_file_stays_until_the_new_one_is_complete(tmp_path):
    path = tmp_path / "a_timeline.csv"
    path.write_text("earlier")
    writer = TimelineWriter(path, result_samples.NODES)
    writer.append_row(result_samples.sample())
    assert path.read_text() == "earlier"
    assert len(_rows(tmp_path / "a_timeline.csv.part")) == 1, "flushed at once"
    writer.close()
    assert len(_rows(path)) == 1
    assert writer.close() is None
    assert [entry.name for entry in tmp_path.iterdir()] == [path.name]


def test_a_discarded_timeline_leaves_the_earlier_one(tmp_path):
    path = tmp_path / "a_timeline.csv"
    path.write_text("earlier")
    writer = TimelineWriter(path, result_samples.NODES)
    writer.discard()
    assert writer.close() is None
    assert path.read_text() == "earlier"
    assert [entry.name for entry in tmp_path.iterdir()] == [path.name]


@pytest.mark.heavy
def test_a_kill_keeps_both_the_earlier_file_and_the_rows_so_far(tmp_path):
    path = tmp_path / "a_timeline.csv"
    path.write_text("earlier")
    code = (
        "import os, signal, sys; from pathlib import Path; from tests.support import result_samples\n"
        "from confman_tui.storage.files.timeline_csv import TimelineWriter\n"
        "writer = TimelineWriter(Path(sys.argv[1]), result_samples.NODES)\n"
        "for second in range(3): writer.append_row(result_samples.sample(second))\n"
        "os.kill(os.getpid(), signal.SIGKILL)"
    )
    root = Path(__file__).parents[3]
    done = subprocess.run([sys.executable, "-c", code, str(path)], cwd=root, check=False)
    assert done.returncode == -signal.SIGKILL
    assert path.read_text() == "earlier"
    assert len(_rows(tmp_path / "a_timeline.csv.part")) == 3


@pytest.mark.linux
def test_a_full_disk_ends_the_timeline_but_not_the_run(tmp_path):
    """/dev/full takes no byte, as a full disk."""
    path = tmp_path / "a_timeline.csv"
    path.write_text("earlier")
    (tmp_path / "a_timeline.csv.part").symlink_to("/dev/full")
    writer = TimelineWriter(path, result_samples.NODES)
    for second in range(3):
        writer.append_row(result_samples.sample(second))
    assert writer.write_error == f"{path} can't be written: the disk is full"
    assert writer.close() is None
    assert path.read_text() == "earlier"


def test_the_rows_stay_if_the_file_cannot_be_made_at_the_end(tmp_path):
    path = tmp_path / "a_timeline.csv"
    writer = TimelineWriter(path, result_samples.NODES)
    writer.append_row(result_samples.sample())
    path.mkdir()
    assert writer.close() is None
    assert "can't be written" in writer.write_error
    assert len(_rows(tmp_path / "a_timeline.csv.part")) == 1


def test_a_missing_folder_ends_the_timeline_but_not_the_run(tmp_path):
    writer = TimelineWriter(tmp_path / "gone" / "a_timeline.csv", result_samples.NODES)
    writer.append_row(result_samples.sample())
    assert "no such file or directory" in writer.write_error
    assert writer.close() is None


def test_a_node_that_is_not_configured_adds_no_column(tmp_path):
    writer = TimelineWriter(tmp_path / "a.csv", result_samples.NODES[:1])
    writer.append_row(replace(result_samples.sample(), per_node={"http://elsewhere:1": 3}), result_samples.view())
    path = writer.close()
    assert path is not None
    (row,) = _rows(path)
    assert None not in row
    assert "elsewhere" not in str(row)
