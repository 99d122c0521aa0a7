"""The program leaves nothing behind, however it ends: no process, no port, no temporary file."""

import json
import os
import signal

import pytest

from tests.support.kept_files import contents
from tests.support.keys import ADMIN, READER
from tests.support.program import HEADLESS_DEMO, SUITE, StartedProgram

pytestmark = pytest.mark.heavy
ONE_NODE = [*HEADLESS_DEMO, "--demo-nodes", "1"]


@pytest.fixture
def home(tmp_path):
    return tmp_path


def test_the_suite_on_the_demo_cluster(home):
    started = StartedProgram([*ONE_NODE, "--duration", "300ms", "--json"], home)
    try:
        started.wait_said("write-1u started:")
        started.note_ports()
        assert started.ports
        assert started.wait_end() == 0, started.said()
    finally:
        started.process.kill()
    document = json.loads(started.output.read_text())
    assert [row["name"] for row in document["scenarios"]] == SUITE
    assert [row["failures"] for row in document["scenarios"]] == [0] * 5
    assert all(row["requests"] > 0 for row in document["scenarios"])
    assert document["scenarios"][0]["entries_before"] == 100, "the seeded keys"
    assert document["scenarios"][1]["verification"]["lost"] == 0
    assert document["cluster"]["leader"] in document["cluster"]["nodes"]
    for row in document["scenarios"]:
        for kind in ("stats", "stats_history", "failures", "exceptions", "timeline"):
            assert (home / "results" / f"small-{row['name']}_{kind}.csv").exists()
        assert (home / "results" / f"small-{row['name']}_summary.json").exists()
    started.assert_nothing_left()
    for path, held in contents(home / "results"):
        assert ADMIN.encode() not in held, path


PHASES = {
    "seeding": (["--tier", "xlarge"], "seeding:", signal.SIGHUP),
    "run": (["--scenario", "write-10u"], "write-10u started:", signal.SIGINT),
    "cleaning": (
        ["--scenario", "write-1u", "--duration", "300ms", "--demo-data", "kept"],
        "cleaning:",
        signal.SIGTERM,
    ),
}
"""Each phase's arguments, what says that it has begun, and its signal: all three take one way through the program, so
that each is tried in one phase."""


@pytest.mark.parametrize("phase", PHASES)
def test_a_signal_ends_it_in_order(phase, home):
    arguments, said, number = PHASES[phase]
    started = StartedProgram([*ONE_NODE, *arguments], home)
    try:
        started.wait_said(said)
        if phase != "cleaning":  # which is over in a moment
            started.note_ports()
        started.process.send_signal(number)
        code = started.wait_end()
    finally:
        started.process.kill()
    # A signal that comes when the last cleaning is all but done may find nothing left to interrupt.
    assert code == 130 or (phase == "cleaning" and code == 0), started.said()
    assert phase == "cleaning" or f"{number.name}: stopping" in started.said()
    assert "Traceback" not in started.said()
    started.assert_nothing_left()
    if phase == "run":
        assert (home / "results" / "small-write-10u_summary.json").exists(), "the figures so far"


def test_sigkill_leaves_no_node(home):
    started = StartedProgram([*ONE_NODE, "--scenario", "write-10u"], home)
    try:
        started.wait_said("write-10u started:")
        assert len(started.family()) >= 3
        started.note_ports()
    finally:
        os.kill(started.process.pid, signal.SIGKILL)
        started.process.wait()
    started.assert_nothing_left(temporary_too=False)


def test_leftovers_of_a_killed_run_are_announced_and_removed(node, home, run_here):
    """Kill the program in a run and start again on the same cluster: announced; `clean` removes it."""
    # The entry must be one of the nodes.
    nodes = ["--nodes", node.urls[0], "--host", node.urls[0]]
    first = StartedProgram(["--headless", *nodes, "--scenario", "write-10u"], home)
    try:
        first.wait_said("write-10u started:")
    finally:
        first.process.kill()
        first.process.wait()
    short = ["--scenario", "write-1u", "--duration", "300ms", "--no-cleanup"]
    again = run_here(["--headless", *nodes, *short])
    assert again.returncode == 0, again.stderr
    assert "leftovers of an earlier run" in again.stderr
    asked = run_here(["clean", *nodes])
    assert asked.returncode == 0, asked.stderr
    assert "bench-small-000" in asked.stdout
    assert "--yes" in asked.stdout
    done = run_here(["clean", *nodes, "--yes"])
    assert done.returncode == 0, done.stderr
    after = run_here(["clean", *nodes])
    assert after.returncode == 0
    assert "nothing to remove" in after.stdout


def test_a_second_program_on_the_same_tier_refuses_and_names_the_first(node, home, run_here):
    nodes = ["--nodes", node.urls[0], "--host", node.urls[0]]
    first = StartedProgram(["--headless", *nodes, "--scenario", "write-1u", "--duration", "300"], home)
    try:
        first.wait_said("write-1u started:")
        second = run_here(["--headless", *nodes, "--scenario", "read-1u"])
        assert second.returncode == 2, second.stderr
        assert f"pid {first.process.pid}" in second.stderr
        cleaning = run_here(["clean", *nodes, "--yes"])
        assert cleaning.returncode == 0, cleaning.stderr
        text = cleaning.stdout
        assert "tier small: 6 namespaces in use, by " in text
        assert f"pid {first.process.pid}" in text
        assert "bench-small-000, bench-small-001" in text
        assert "nothing to remove: all that the cluster holds of confman-tui is in use" in text
    finally:
        first.process.send_signal(signal.SIGINT)
        assert first.wait_end() == 130, first.said()
    assert "Traceback" not in first.said() + second.stderr


@pytest.mark.parametrize(("key", "status"), [("nope-secret", "401"), (READER, "403")], ids=["wrong", "reader's"])
def test_a_key_that_may_not_write_is_exit_3_and_is_not_shown(node, run_here, key, status):
    refused = run_here(["--headless", "--nodes", node.urls[0], "--host", node.urls[0], "--api-key", key])
    assert refused.returncode == 3, refused.stderr
    assert status in refused.stderr
    assert key not in refused.stdout + refused.stderr
    assert "Traceback" not in refused.stderr
