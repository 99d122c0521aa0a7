"""The program under an unusual umask, stray characters in variables, truncated files and terminals that change."""

import fcntl
import os
import re
import shutil
import struct
import subprocess
import termios
from pathlib import Path

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.settings import resolve
from confman_tui.storage.runs.run_data import load_run_data
from confman_tui.storage.runs.run_store import RunStore
from tests.support.program import HEADLESS_DEMO, PROGRAM, StartedProgram, environment
from tests.support.terminal import SCREEN_DEMO, TerminalProgram
from tests.support.waiting import wait_for

SHORT_RUN = [*HEADLESS_DEMO, "--demo-nodes", "1", "--scenario", "write-1u", "--rate", "20", "--duration", "3"]


@pytest.mark.parametrize("text", ["out\r", " out ", "\ufeffout", "out\u200b\n", '"out"\r', "out\u00a0"])
def test_stray_characters_around_a_path_are_dropped(text):
    assert resolve("bench", {"output-dir": text}, {}).settings.output_dir == Path("out")


def test_a_control_character_inside_a_path_is_refused_unless_the_path_exists(tmp_path):
    odd = tmp_path / "out\r" / "today"
    with pytest.raises(UsageError, match=r"output-dir.*U\+000D"):
        resolve("bench", {"output-dir": str(odd)}, {})
    odd.mkdir(parents=True)
    assert resolve("bench", {"output-dir": str(odd)}, {}).settings.output_dir == odd


def test_an_empty_variable_with_a_windows_line_ending_is_not_set():
    assert resolve("bench", {}, {"CONFMAN_BENCH_DURATION": "\r"}).settings == resolve("bench", {}, {}).settings


@pytest.mark.heavy
def test_files_follow_the_umask_and_truncated_ones_are_reported(tmp_path):
    private = tmp_path / "out" / "small-write-1u_summary.json"
    private.parent.mkdir()
    private.touch(0o600)
    variables = {"CONFMAN_BENCH_OUTPUT_DIR": "out\r", "XDG_STATE_HOME": f"{tmp_path}/state\r"}
    program = StartedProgram([*SHORT_RUN, "--report", "html"], tmp_path, inherit=lambda: os.umask(0o007), **variables)
    assert program.wait_end() == 0, program.said()
    assert not list(tmp_path.rglob("*\r"))
    modes = {path: path.stat().st_mode & 0o777 for path in private.parent.rglob("*") if path.is_file()}
    assert {path: mode for path, mode in modes.items() if mode != 0o660} == {private: 0o600}

    run = RunStore(private.parent).find("latest")
    assert load_run_data(run).problems == ()
    timeline, events = run.path("timeline.csv"), run.path("events.ndjson.gz")
    lines = timeline.read_text().splitlines(keepends=True)
    for rest in (lines[:1], lines[:2], lines[:1] + lines[3:]):
        timeline.write_text("".join(rest))
        assert "timeline file is incomplete" in load_run_data(run).problems[0]
    timeline.write_text("".join(lines))
    packed = events.read_bytes()
    events.write_bytes(packed[: packed.index(b"\0\0\xff\xff") + 4])  # after a flush, so between two lines
    assert "events.ndjson.gz is truncated" in load_run_data(run).problems[0]


@pytest.mark.heavy
def test_the_tui_follows_the_window_and_exits_130_when_it_closes(tmp_path):
    tui = TerminalProgram(
        [*SCREEN_DEMO, "--demo-nodes", "1", "--rate", "20"], tmp_path, COLUMNS="200", LINES="60", TEXTUAL_PRESS="q"
    )
    try:
        fcntl.ioctl(tui.main, termios.TIOCSWINSZ, struct.pack("HHHH", 28, 90, 0, 0))
        tui.start_writing()
        rows = wait_for(lambda: re.findall(rb"\x1b\[(\d+);\d+H", bytes(tui.written)), "cursor movements")
        assert max(map(int, rows)) <= 28
        tui.hang_up()
        assert tui.wait_end() == 130
    finally:
        tui.end()
    assert b"Traceback" not in tui.written
    assert (tmp_path / "results" / "small-write-10u_summary.json").exists(), "the figures so far"
    tui.assert_nothing_left()


@pytest.mark.heavy
def test_a_headless_run_exits_130_when_its_terminal_closes(tmp_path):
    program = TerminalProgram([*SHORT_RUN[:-1], "60"], tmp_path)
    try:
        program.wait_shows("req/s")
        program.hang_up()
        assert program.wait_end() == 130
    finally:
        program.end()


def test_an_error_that_can_not_be_printed_keeps_its_exit_code(tmp_path):
    reader, writer = os.pipe()
    os.close(reader)
    with os.fdopen(writer, "wb") as broken:
        assert subprocess.run([*PROGRAM, "--nonsense"], stderr=broken, env=environment(tmp_path)).returncode == 2


@pytest.mark.heavy
def test_a_worker_skips_unusable_addresses_of_its_master(tmp_path):
    (tmp_path / "hosts").write_text("2001:db8::1 master\n127.0.0.1 master localhost\n")
    script = 'ip link set lo up && mount --bind hosts /etc/hosts && exec "$@"'
    isolated = ["unshare", "--net", "--mount", "sh", "-c", script, "sh"]
    if not shutil.which("unshare") or subprocess.run([*isolated, "true"], cwd=tmp_path).returncode:
        pytest.skip("needs network and mount namespaces")
    command = [*isolated, *PROGRAM, *SHORT_RUN[:-1], "1", "--workers", "1", "--master-bind", "master:0"]
    variables = environment(tmp_path, CONFMAN_BENCH_WORKER_TOKEN=os.urandom(32).hex())
    done = subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
