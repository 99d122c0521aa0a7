"""Reading the nodes' logs and folders, and what is kept of them."""

import os
from datetime import UTC, datetime

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.cluster.node_logs import BoundedLog, NodeLogLine
from confman_tui.cluster.node_usage import NodeResources, NodeUsage, UsageTotals
from confman_tui.core.secret import remember
from confman_tui.core.text.log_lines import LogLevel
from confman_tui.observer.logs import log_tail
from confman_tui.observer.logs.lines import MAX_LINE_CHARS
from confman_tui.observer.logs.log_tail import LogTail
from confman_tui.observer.node_meter import allocated_bytes
from confman_tui.systems.launch import DEFAULT_MARKS
from tests.support.launches import CRASH_LOG

NOW = datetime(2026, 12, 26, 11, 54, 59, tzinfo=UTC).timestamp()


def append(path, text):
    with path.open("ab") as file:
        file.write(text if isinstance(text, bytes) else text.encode())


def test_confmans_lines_get_their_time_level_and_mark(tmp_path):
    append(log := tmp_path / "node.log", "[2026-12-26T11:54:58.000Z DBG] Raft: no ERROR here\n" + CRASH_LOG)
    lines = LogTail("a", log, DEFAULT_MARKS["confman"]).read(NOW)
    assert [(round(NOW - line.at, 3), line.level.name, line.marked) for line in lines] == [
        (1.0, "DEBUG", False),
        (0.9, "ERROR", True),
        (0.478, "FATAL", True),
        *13 * [(0.478, "FATAL", False)],
    ]


@pytest.mark.parametrize(
    ("text", "level", "age_s"),
    [
        ('{"level":"warn","ts":"2026-12-26T11:54:58.500000Z","msg":"slow","error":"x"}', LogLevel.WARNING, 0.5),
        ("    2026-12-26T13:54:58.750+0200 [ERROR] agent: failed", LogLevel.ERROR, 0.25),
        ("[11:54:58 INF] only a time of day", LogLevel.INFO, 0.0),
        ("2026-12-26T08:54:58.000Z DEBUG local time with a Z", LogLevel.DEBUG, 1.0),
        ("2026-12-26T17:39:58.750Z DEBUG in Nepal", LogLevel.DEBUG, 0.25),
        ("2026-12-26T08:50:00.000Z DEBUG a wrong clock", LogLevel.DEBUG, 0.0),
        (
            '{"@level":"warn","@message":"' + "x" * 200 + '","@timestamp":"2026-12-26T11:54:58.5Z"}',
            LogLevel.WARNING,
            0.5,
        ),
        ("2026-13-45T11:54:58.000Z no such date", LogLevel.INFO, 0.0),
    ],
)
def test_other_formats(tmp_path, text, level, age_s):
    tail = LogTail("a", log := tmp_path / "node.log", ())
    assert tail.read(NOW - 1) == []
    append(log, text + "\n")
    assert tail.read(NOW) == [NodeLogLine(NOW - age_s, "a", level, text)]


@pytest.mark.parametrize(
    ("text", "levels"),
    [
        ("DEBUG applying\nOSError(28, 'No space')\n", ["DEBUG", "WARNING"]),
        ("DEBUG applying\nErr(NoSpace)\n", ["DEBUG", "WARNING"]),
        ("DEBUG stacks\nmain.NewError(0x1)\n", ["DEBUG", "DEBUG"]),
        ("Error: no start\n\nCaused by:\n    0: no log\n", ["ERROR"] * 3),
        ("ERROR no start\nCaused by: java.io.IOException: full\n", ["ERROR"] * 2),
    ],
)
def test_an_error_or_its_cause_has_a_level_at_which_it_is_shown(tmp_path, text, levels):
    (tmp_path / "log").write_text(text)
    assert [line.level.name for line in LogTail("a", tmp_path / "log", ()).read(1.0)] == levels


def test_a_secret_is_hidden_even_if_it_is_written_in_parts_or_coloured(tmp_path):
    remember(["hunter22", ""])
    tail = LogTail("a", log := tmp_path / "node.log", ())
    append(log, "key hunt")
    assert tail.read(NOW) == []
    append(log, b"er\x1b[0m22 \xff\x07\r\n" + b"x" * (MAX_LINE_CHARS - 4) + b"hunter22\n")
    first, cut = tail.read(NOW)
    assert first.text == "key (hidden) \ufffd"
    assert cut.text.endswith("x(hid")


def test_a_replaced_log_is_read_from_its_start_and_a_flood_from_its_end(tmp_path, monkeypatch):
    monkeypatch.setattr(log_tail, "MAX_READ_BYTES", 100)
    tail = LogTail("a", log := tmp_path / "node.log", ())
    append(log, "".join(f"line {number:04}\n" for number in range(100)))
    lines = tail.read(NOW)
    assert (lines[-1].text, len(lines) + tail.skipped) == ("line 0099", 100)
    log.write_text("new\n")
    assert [line.text for line in tail.read(NOW)] == ["new"]


LINES = st.builds(
    NodeLogLine, st.floats(0, 9), st.just("a"), st.sampled_from(LogLevel), st.text("x", max_size=80), st.booleans()
)


@given(st.lists(LINES, max_size=30))
def test_a_bounded_log_drops_no_line_for_a_less_important_one(lines):
    log = BoundedLog(600)
    log.extend(lines)
    kept = log.lines()
    dropped = [line for line in lines if not any(line is one for one in kept)]
    assert sum(len(line.text) for line in kept) <= 600
    assert len(dropped) == log.dropped
    assert [line.at for line in kept] == sorted(line.at for line in kept)
    assert all(gone.rank <= held.rank for gone in dropped for held in kept)


def test_errors_and_marked_lines_outlast_any_number_of_debug_lines():
    early = [
        NodeLogLine(0, "a", LogLevel.ERROR, "failed"),
        NodeLogLine(1, "b", LogLevel.DEBUG, "snapshot", marked=True),
    ]
    log = BoundedLog(1000)
    log.extend(early)
    for second in range(2, 1000):
        log.extend([NodeLogLine(second, "a", LogLevel.DEBUG, "write")])
    assert log.lines()[:2] == early
    assert log.lines()[-1].at == 999


def test_disk_space_leaves_out_holes_the_log_links_and_other_folders(tmp_path):
    (node := tmp_path / "node").mkdir()
    (node / "data").mkdir()
    before = allocated_bytes(node)
    for path in (node / "data" / "blob", node / "node.log", tmp_path / "elsewhere"):
        path.write_bytes(os.urandom(2**20))
    (node / "again").hardlink_to(node / "data" / "blob")
    (node / "parent").symlink_to(tmp_path)
    with (node / "sparse").open("wb") as file:
        file.truncate(8 * 2**20)
    assert allocated_bytes(node) - before == pytest.approx(2**20, rel=0.1)
    assert allocated_bytes(tmp_path / "gone") is None


def test_a_runs_resources_leave_out_the_warmup_and_a_node_that_was_down():
    totals = UsageTotals()
    for at, memory, disk in ((0, 900, 0), (1, 100, 1000), (2, 300, 2000), (3.1, 200, 2500), (4, 800, 9000)):
        totals.add(at, [NodeUsage("a", memory, disk), NodeUsage("b", None, None)])
    assert totals.between(0.5, 3.0) == (NodeResources("a", 300, 500, 2500), NodeResources("b"))
    assert totals.between(0.5, 9.0)[0].disk_end_bytes is None
