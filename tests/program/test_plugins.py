"""The whole program with a plug-in that has only the required methods."""

import json
import re
from types import SimpleNamespace

import pytest

from tests.support.hosted_program import hosted, hosted_document, run_hosted
from tests.support.plugins import COMPLETE, MINIMAL, odd_store, plugin_flags
from tests.support.program import run
from tests.support.terminal import TerminalProgram
from tests.support.waiting import wait_for
from tests.support.workloads import finding, workload_flags

pytestmark = pytest.mark.heavy

WRITE = ["--headless", "--json", "--scenario", "write-1u", "--duration", "1s", "--rate", "20"]
ONLY_MINE = {"mine": "not the benchmark's"}


@pytest.fixture
def store():
    with odd_store() as store:
        yield store


def test_a_worker_uses_the_options_and_nothing_is_left_without_a_listing(store, tmp_path, run_here):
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
        opened = run_here(command)
        assert opened.returncode == 0, opened.stderr


@pytest.mark.parametrize("own", [[], ["--system", "own.py"]], ids=["without", "with"])
def test_a_remote_worker_runs_only_its_own_copy_of_the_file(store, tmp_path, own):
    (elsewhere := tmp_path / "worker").mkdir()
    (elsewhere / "own.py").write_text(MINIMAL)
    with hosted([*WRITE, "--expect-workers", "1", *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path) as master:
        master.wait_said("workers join: ")
        name, token, address = re.search(r"(\w+)=(\w{32}) confman-tui worker --master (\S+)", master.said()).groups()
        worker = run(["worker", "--master", address, *own], elsewhere, **{name: token})
        assert (master.wait_end() == 0, worker.returncode) == ((True, 0) if own else (False, 2)), worker.stderr
    assert ("--system FILE.py" in worker.stderr) != bool(own)


@pytest.mark.parametrize(("operation", "workers"), [("get", "1"), ("cas", "2")])
def test_a_workers_read_of_a_truncated_value_fails_the_run(store, tmp_path, operation, workers):
    """A worker reads a counter only if another worker has changed it."""
    store.truncates = True
    workload = workload_flags(tmp_path, [operation], keys=2, duration=2, rate=50)
    flags = [
        "--headless",
        "--workers",
        workers,
        "--users",
        "4",
        *workload,
        *plugin_flags(tmp_path, COMPLETE, store.urls),
    ]
    (row,) = hosted_document(flags, tmp_path, exit_code=5)["scenarios"]
    assert finding(row, "values")["status"] == "failed"


@pytest.fixture(scope="module")
def faulty_run(tmp_path_factory):
    """A run with a login and batches. The store drops the first write, and answers the second with an error."""
    home = tmp_path_factory.mktemp("faulty")
    source = MINIMAL + (
        "    def login(self, user, password):\n"
        "        return (yield Request('POST', '/login', json={user: password})).json()['token']\n"
        "    def put_many(self, values):\n"
        "        return Request('POST', '/kv', json={'put': values})\n"
    )
    with odd_store() as store:
        store.token = "t0ken"
        store.on_load_write = lambda key: {"0000001": "drop", "0000002": "error"}.get(key[-7:], "store")
        flags = [*WRITE, *plugin_flags(home, source, store.urls), "--user", "me"]
        done = run_hosted(flags, home, CONFMAN_BENCH_PASSWORD="pw")
    assert done.stdout, done.stderr
    (row,) = json.loads(done.stdout)["scenarios"]
    return SimpleNamespace(exit_code=done.returncode, row=row, store=store)


def test_a_lost_write_fails_the_run(faulty_run):
    assert (faulty_run.exit_code, faulty_run.row["verification"]["lost"]) == (5, 1)


def test_an_error_in_a_200_is_no_acknowledgement(faulty_run):
    assert (faulty_run.row["failures"], faulty_run.row["verification"]["unknown"]) == (1, 1)


def test_login_and_batches(faulty_run):
    assert faulty_run.row["writes_ok"] > 0
    assert (faulty_run.store.largest_batch, faulty_run.store.data) == (64, ONLY_MINE)


def test_quitting_the_dashboard_waits_for_a_slow_cleanup(store, tmp_path):
    store.delete_s = 0.07  # 7 s for the seeded keys, which is more than quitting usually takes
    screen = TerminalProgram(
        [*plugin_flags(tmp_path, MINIMAL, store.urls), "--duration", "0.5s", "--rate", "20"], tmp_path
    )
    try:
        screen.wait_shows("all defaults")
        screen.press("3")
        wait_for(lambda: list(tmp_path.glob("results/*_summary.json")), "the end of the run")
        assert screen.leave() == 0
    finally:
        screen.end()
    assert store.data == ONLY_MINE


@pytest.mark.parametrize(
    ("reads_need_leader", "stuck", "token", "headline"),
    [
        (True, set(), "t0ken", "healthy: "),
        (True, {2}, "t0ken", "degraded (member stalled: "),
        (False, {2}, "t0ken", "degraded (member stalled: "),
        (True, set(), "", "degraded (serving not checked): "),
        (False, set(), "", "healthy (serving not checked): "),
    ],
)
def test_each_node_must_answer_a_read_if_we_may_read(
    store, tmp_path, run_here, reads_need_leader, stuck, token, headline
):
    store.stuck = stuck
    store.token = "t0ken"
    flags = plugin_flags(tmp_path, f"{MINIMAL}    reads_need_leader = {reads_need_leader}\n", store.urls)
    done = run_here(["status", *flags], **({"CONFMAN_BENCH_API_KEY": token} if token else {}))
    assert done.stdout.startswith(headline), done.stderr
