"""From a change of the user's own build to an experiment on it, by the dashboard's keys."""

import json

import pytest

from confman_tui.storage.runs.run_store import RunStore
from tests.support.dotnet_project import DotnetProject, settings_that_name
from tests.support.program import SUITE
from tests.support.server_ports import server_port
from tests.support.terminal import TerminalProgram
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.heavy, pytest.mark.linux]  # macOS does not run copies of its own programs
LONG_S = 240.0


def copies_of(program):
    return [path.parent for path in program.home.rglob("build-*/appsettings.json")]


def measure_suite(program, number):
    """Return the build that the suite was saved with, once that has been copied."""

    def saved_builds():
        runs = sorted(RunStore(program.home / "results").runs(), key=lambda run: run.started)
        builds = [run.build for run in runs if run.complete and run.build]
        return builds if len(builds) == number * len(SUITE) and len(copies_of(program)) == number else None

    program.press("a")
    return wait_for(saved_builds, program.said, LONG_S)[-1]


def shows_offer(program):
    if not program.shows("press X"):
        program.press("C")  # refused until the suite has ended
    return program.shows("press X")


def first_pair(program):
    documents = [json.loads(path.read_text()) for path in program.home.glob("results/runs/*/experiment.json")]
    return next((document for document in documents if document["pairs"]), None)


def test_after_two_suites_one_key_measures_both_builds_and_a_kill_leaves_no_copy(tmp_path):
    port = server_port()
    with DotnetProject(tmp_path / "kept") as project:
        planted = settings_that_name(port, project.folder)
        project.write("appsettings.json", {**planted, "Audit": {"Enabled": True}})
        node = project.start(port=port, serves=True, as_dotnet_run=True)
        flags = ["--nodes", node.url, "--duration", "0.3", "--rate", "50", "--warmup", "0"]
        program = TerminalProgram(flags, tmp_path, **project.variables)
        try:
            program.wait_shows("LEADER")
            old = measure_suite(program, 1)
            project.write("bin/DotNext.dll", "second")
            project.write("appsettings.json", {**planted, "Audit": {"Enabled": False}})
            node.stop()
            project.start(port=port, serves=True)
            new = measure_suite(program, 2)
            assert [build.settings.values["Audit.Enabled"] for build in (old, new)] == [True, False]

            wait_for(lambda: shows_offer(program), program.said)
            program.wait_shows("smaller changes: about ")
            program.press("X")
            program.wait_shows(f"B: new build {new.hashes[0][:6]} · Audit.Enabled false")
            program.press("\t0.3\r")
            experiment = wait_for(lambda: first_pair(program), program.said, LONG_S)
            assert len(copies_of(program)) == 2
        finally:
            program.end()
        wait_for(lambda: not program.family() and not list(tmp_path.rglob("confman-demo-*")), "the removal")

    assert [load["name"] for load in experiment["loads"]] == ["write-stress-10u", "read-10u"]
    assert [difference["name"] for difference in experiment["differences"]] == ["", "Audit__Enabled"]
    launched = project.launched_settings()
    assert {(settings["code"], settings["audit:enabled"]) for settings in launched} == {
        ("first", "true"),
        ("second", "false"),
    }
    assert node.url not in str(launched)
