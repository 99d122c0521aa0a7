"""``confman-tui hunt`` as a whole, with real processes."""

import json
import signal

import pytest

from confman_tui import api
from tests.support.launches import PATH_WITH_PYTHON, write_manual_files
from tests.support.program import run, runs
from tests.support.terminal import SCREEN_DEMO, TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy


class TestAStoreWithoutAJournal:
    @pytest.fixture(scope="class")
    def folder(self, tmp_path_factory):
        return tmp_path_factory.mktemp("store")

    @pytest.fixture(scope="class")
    def hunt(self, folder):
        """Its deletes are broken too, and are skipped."""
        write_manual_files(folder)
        plugin = folder / "mykv.py"
        broken_delete = "\n    def delete(self, key):\n        return self.put(key, 'still here')\n"
        plugin.write_text(plugin.read_text() + broken_delete)
        with pytest.MonkeyPatch.context() as patch:
            patch.chdir(folder)
            patch.setenv("PATH", PATH_WITH_PYTHON)
            return api.hunt("mykv.toml", pattern="power-cuts", skip="delete", keep_going=True, shrink_for=0, for_="10m")

    def test_it_is_found_out(self, hunt):
        assert (hunt.exit_code, hunt.json["violation"]) == (5, "lost data"), hunt.summary
        assert hunt.violations["lost data"] == hunt.reproduce
        assert hunt.reproduce[0] == "confman-tui"

    @pytest.mark.slow
    @pytest.mark.timeout(600)
    def test_the_hunts_command_loses_its_writes_again(self, hunt, folder):
        repeated = run([*hunt.reproduce[1:], "--json"], folder, timeout_s=280, PATH=PATH_WITH_PYTHON)
        assert repeated.returncode == 5, repeated.stderr
        assert json.loads(repeated.stdout)["scenarios"][0]["verification"]["lost"] > 0


def start_hunt(program, pattern=""):
    program.press("!")
    program.wait_shows("start the hunt")
    program.press(f"\t\t{pattern}\r")
    program.wait_shows("HUNT")


@pytest.mark.parametrize(
    ("end", "exit_codes"),
    [
        (lambda program: program.press("q"), (0, 11)),  # by whether the first trial has ended
        pytest.param(lambda program: program.press("\x03"), (130,), marks=pytest.mark.slow),
        pytest.param(lambda program: program.press("\x03\x03"), (130,), marks=pytest.mark.slow),
        pytest.param(lambda program: program.process.send_signal(signal.SIGTERM), (130,), marks=pytest.mark.slow),
        (lambda program: program.hang_up(), (130,)),
    ],
    ids=["q", "interrupt", "two interrupts", "signal", "closed terminal"],
)
def test_quitting_a_hunt_does_not_return_to_the_dashboard_and_leaves_nothing(tmp_path, end, exit_codes):
    program = TerminalProgram(SCREEN_DEMO, tmp_path)
    try:
        program.wait_idle()
        dashboards_processes = [process for process in program.family() if process.pid != program.process.pid]
        start_hunt(program)
        wait_for(lambda: list(tmp_path.glob("results/runs/*-trial-*")), program.said)
        assert not [process.cmdline() for process in dashboards_processes if runs(process.pid)]
        end(program)
        assert program.wait_end() in exit_codes
        program.assert_nothing_left()
    finally:
        program.end()


@pytest.mark.slow
def test_a_violation_is_shown_on_return_and_outranks_a_later_signal(tmp_path, tmp_path_factory):
    store = tmp_path_factory.mktemp("store")
    write_manual_files(store)
    short = {"CONFMAN_BENCH_SHRINK_FOR": "0"}
    program = TerminalProgram(["--launch", str(store / "mykv.toml")], tmp_path, PATH=PATH_WITH_PYTHON, **short)
    try:
        program.wait_idle()
        start_hunt(program, "power-cuts")
        wait_for(lambda: program.shows("Not shrunk"), program.said, 280)
        assert not program.shows("saved as ")
        program.process.send_signal(signal.SIGTERM)
        assert program.wait_end() == 5
        program.wait_shows("confman-tui: exit code 5")
        assert program.written.count(b"saved as ") == 1
        program.assert_nothing_left()
    finally:
        program.end()
