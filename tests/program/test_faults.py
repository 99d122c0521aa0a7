"""The program with a fault schedule: real nodes get its faults, and none stays hurt."""

import json

import pytest

from tests.support.program import HEADLESS_DEMO, run

pytestmark = pytest.mark.heavy


def run_with(folder, schedule, duration):
    """What the JSON document says of one run with that schedule."""
    folder.mkdir()
    arguments = ["--scenario", "write-1u", "--duration", duration, "--json", "--faults", schedule]
    done = run([*HEADLESS_DEMO, *arguments], folder)
    assert done.returncode == 0, done.stderr
    assert f"faults of this run: {schedule}" in done.stderr
    scenario = json.loads(done.stdout)["scenarios"][0]
    assert scenario["fault_schedule"] == schedule
    assert scenario["verification"]["lost"] == 0
    assert isinstance(scenario, dict)
    return scenario


def test_a_schedule_is_done_in_a_run_and_undone_by_its_end(tmp_path):
    faults = run_with(tmp_path / "a", "pause follower @300ms for 300ms; mute leader @800ms", "1500ms")["faults"]
    assert [fault["kind"] for fault in faults] == ["pause", "resume", "mute", "heal"]
