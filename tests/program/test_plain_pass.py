"""A plain pass means that nothing is left to explain."""

import json

import pytest

from tests.support.plugins import MINIMAL, odd_store, plugin_flags
from tests.support.program import run
from tests.support.terminal import SCREEN_DEMO, TerminalProgram

pytestmark = pytest.mark.heavy


def test_requests_that_fail_without_a_fault_give_a_warning(tmp_path):
    with odd_store() as store:
        store.on_load_write = lambda key: "error" if key[-1] in "13579" else "store"
        arguments = ["--headless", "--json", "--scenario", "write-1u", "--duration", "1s"]
        done = run([*arguments, *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path)
    (row,) = json.loads(done.stdout)["scenarios"]
    (finding,) = (one for one in row["findings"] if one["check"] == "failed requests")
    assert (done.returncode, row["state"]) == (0, "marked")
    assert finding["metrics"]["unexplained"] == row["failures"] > 0


def test_a_node_killed_in_the_dashboard_and_left_down_gives_a_warning_in_every_run(tmp_path):
    screen = TerminalProgram([*SCREEN_DEMO, "--duration", "4"], tmp_path)
    try:
        screen.start_writing()
        screen.press("k")
        with_the_kill = screen.summary("write-10u")
        screen.press("1")
        after_the_kill = screen.summary("write-1u")
    finally:
        screen.end()
    for summary in (with_the_kill, after_the_kill):
        assert summary["state"] == "marked"
        assert any("was left down at the end of the run" in one["summary"] for one in summary["findings"])
        assert all(one["check"] != "failed requests" for one in summary["findings"])
