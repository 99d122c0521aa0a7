"""The whole program with a plug-in that has only the required methods."""

import json
import re

import pytest

from tests.support.plugins import MINIMAL, odd_store, plugin_flags
from tests.support.program import StartedProgram, run
from tests.support.terminal import TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

WRITE = ["--headless", "--json", "--scenario", "write-1u", "--duration", "1s"]
ONLY_MINE = {"mine": "not the benchmark's"}


@pytest.fixture
def store():
    with odd_store() as store:
        yield store


def test_a_worker_uses_the_options_and_nothing_is_left_without_a_listing(store, tmp_path):
    store.table = "other"
    flags = [*plugin_flags(tmp_path, MINIMAL, store.urls), "--system-option", "table=other"]
    done = run([*WRITE, "--scenario", "mixed-10u", "--workers", "1", "--check-reads", "on", *flags], tmp_path)
    assert done.returncode == 0, done.stderr
    for row in json.loads(done.stdout)["scenarios"]:
        assert row["failures"] == 0
        assert row["verification"]["checked"] >= row["writes_ok"] > 0
    assert store.data == ONLY_MINE
    assert "can't list keys" in done.stderr

    (tmp_path / "store.py").unlink()
    for command in (["runs", "show", "latest"], ["check", "latest"], ["report", "latest"]):
        opened = run(command, tmp_path)
        assert opened.returncode == 0, opened.stderr


def test_a_remote_worker_runs_only_its_own_copy_of_the_file(store, tmp_path):
    (elsewhere := tmp_path / "worker").mkdir()
    (elsewhere / "own.py").write_text(MINIMAL)
    flags = [*WRITE, "--expect-workers", "1", *plugin_flags(tmp_path, MINIMAL, store.urls)]
    for own in ([], ["--system", "own.py"]):
        master = StartedProgram(flags, tmp_path)
        try:
            master.wait_said("workers join: ")
            name, token, address = re.search(
                r"(\w+)=(\w{32}) confman-tui worker --master (\S+)", master.said()
            ).groups()
            worker = run(["worker", "--master", address, *own], elsewhere, **{name: token})
            assert (master.wait_end() == 0, worker.returncode) == ((True, 0) if own else (False, 2)), worker.stderr
            assert ("--system FILE.py" in worker.stderr) != bool(own)
        finally:
            master.process.kill()


def test_a_lost_write_fails_the_run(store, tmp_path):
    store.on_load_write = lambda key: "drop" if key.endswith("0000001") else "store"
    done = run([*WRITE, *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path)
    assert done.returncode != 0
    assert json.loads(done.stdout)["scenarios"][0]["verification"]["lost"] == 1


def test_an_error_in_a_200_is_no_acknowledgement(store, tmp_path):
    store.on_load_write = lambda key: "error" if key.endswith("0000001") else "store"
    (row,) = json.loads(run([*WRITE, *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path).stdout)["scenarios"]
    assert (row["failures"], row["verification"]["lost"], row["verification"]["unknown"]) == (1, 0, 1)


def test_a_delete_without_effect_is_reported(store, tmp_path):
    store.deletes = False
    done = run([*WRITE, *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path)
    assert done.returncode == 2
    assert re.search(r"get after delete: expected no value, got '.*; bench-probe/key-\w+ may stay", done.stderr)
    assert len(store.data) == 2


def test_quitting_the_dashboard_waits_for_a_slow_cleanup(store, tmp_path):
    store.delete_s = 0.07  # 7 s for the seeded keys, which is more than quitting usually takes
    screen = TerminalProgram([*plugin_flags(tmp_path, MINIMAL, store.urls), "--duration", "0.5s"], tmp_path)
    try:
        screen.wait_shows("all defaults")
        screen.press("3")
        wait_for(lambda: list(tmp_path.glob("results/*_summary.json")), "the end of the run")
        assert screen.leave() == 0
    finally:
        screen.end()
    assert store.data == ONLY_MINE


def test_login_and_batches(store, tmp_path):
    store.token = "t0ken"
    source = MINIMAL + (
        "    def login(self, user, password):\n"
        "        return (yield Request('POST', '/login', json={user: password})).json()['token']\n"
        "    def put_many(self, values):\n"
        "        return Request('POST', '/kv', json={'put': values})\n"
    )
    flags = [*plugin_flags(tmp_path, source, store.urls), "--user", "me"]
    done = run([*WRITE, *flags], tmp_path, CONFMAN_BENCH_PASSWORD="pw")
    assert done.returncode == 0, done.stderr
    assert (store.largest_batch, store.data) == (64, ONLY_MINE)


@pytest.mark.parametrize(
    ("arguments", "named"),
    [
        (["clean", "--yes"], "clean needs a plug-in with `keys`"),
        (["--headless", "--no-cleanup"], "--no-cleanup needs a plug-in with `keys`"),
        (["--headless", "--read-only", "--namespace", "mine"], "--namespace is not available"),
        (["--headless", "--scenario", "cas-10u"], "needs cas"),
    ],
)
def test_what_is_missing_is_refused_by_name(store, tmp_path, arguments, named):
    done = run([*arguments, *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path)
    assert (done.returncode, store.data) == (2, ONLY_MINE), done.stderr
    assert named in done.stderr


@pytest.mark.parametrize(("stuck", "health"), [(set(), "healthy"), ({2}, "degraded")])
def test_health_needs_each_node_to_serve(store, tmp_path, stuck, health):
    store.stuck, store.token = stuck, "t0ken"
    flags = plugin_flags(tmp_path, MINIMAL, store.urls)
    done = run(["status", "--json", *flags], tmp_path, CONFMAN_BENCH_API_KEY="t0ken")
    assert json.loads(done.stdout)["health"] == health, done.stdout
