"""``confman-tui hunt`` as a whole, with real processes."""

import json
import os

import pytest

from confman_tui import api
from tests.support.launches import PATH_WITH_PYTHON, write_manual_files
from tests.support.program import run
from tests.support.terminal import SCREEN_DEMO, TerminalProgram

pytestmark = pytest.mark.heavy


def test_a_store_without_a_journal_is_found_out_and_the_command_repeats_that(tmp_path, monkeypatch):
    write_manual_files(tmp_path)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setitem(os.environ, "PATH", PATH_WITH_PYTHON)
    result = api.hunt("mykv.toml", pattern="power-cuts", shrink_for=0, for_="10m")
    assert (result.exit_code, result.json["violation"]) == (5, "lost data"), result.summary
    program, *arguments = result.reproduce
    repeated = run([*arguments, "--json"], tmp_path, timeout_s=280, PATH=PATH_WITH_PYTHON)
    assert (program, repeated.returncode) == ("confman-tui", 5), repeated.stderr
    assert json.loads(repeated.stdout)["scenarios"][0]["verification"]["lost"] > 0


def test_the_dashboards_key_starts_a_live_hunt_which_a_key_stops(tmp_path):
    program = TerminalProgram(SCREEN_DEMO, tmp_path)
    try:
        program.wait_idle()
        program.press("!")
        program.wait_shows("start the hunt")
        program.press("\r")
        program.wait_shows("trial 1 (isolated-leader)")
        program.wait_shows("throughput · req/s")
        program.press("s")
        assert program.wait_end() in (0, 11)  # by whether the first trial has ended
        program.wait_restored()
        program.assert_nothing_left()
    finally:
        program.end()
