"""``-f``: ordinary locustfiles, run by the real program against real nodes."""

import csv
import json
import re
import shlex
import signal
import socket
import subprocess
import sys
import textwrap
import threading
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import psutil
import pytest

from confman_tui.storage.files.summary import read_summary
from tests.support.keys import ADMIN
from tests.support.lying_servers import LyingCluster
from tests.support.program import HEADLESS_DEMO, StartedProgram, run
from tests.support.terminal import SCREEN_DEMO, TerminalProgram
from tests.support.tls_cluster import tls_cluster
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy
PAGE = (Path(__file__).parents[2] / "confman_tui/docs/locustfiles.md").read_text(encoding="utf-8")
EXAMPLE = re.search(r"```python\n(.*?)```", PAGE, flags=re.DOTALL)[1]
LONG_S = 180
HEAD = "import os, time\nfrom locust import *\n"
IDLE = """
class Idle(HttpUser):
    wait_time = constant(0.05)
    @task
    def look(self):
        self.client.get("/health")
"""
RAMP = "class Ramp(LoadTestShape):\n    def tick(self): return 2, 2\n"
REQUIRED = "events.init_command_line_parser.add_listener(lambda parser: parser.add_argument('--mine', required=True))\n"
BROKEN_PARSER = REQUIRED.replace("required=True", "default={}['absent']")


def write(folder, text, name="own.py"):
    (folder / name).write_text(HEAD + textwrap.dedent(text))


def headless(nodes, folder, *flags, file="own.py"):
    arguments = ["--headless", "--json", "--nodes", nodes, "-f", file, "--duration", "2", *flags]
    done = run(arguments, folder, timeout_s=LONG_S)
    assert done.stdout, done.stderr
    return done, json.loads(done.stdout)["scenarios"][0]


def by_name(row):
    return {one["name"]: one for one in row["named_requests"]}


def finding(row, check):
    return next(one for one in row["findings"] if one["check"] == check)


def test_the_example_of_the_manual_runs_and_leaves_no_key(node, tmp_path):
    (tmp_path / "shop.py").write_text(EXAMPLE)
    threshold = shlex.split(re.search(r"--threshold .*", PAGE)[0])
    done, row = headless(node.urls[0], tmp_path, *threshold, "--report", "markdown", file="shop.py")
    assert (done.returncode, row["name"], row["users"], row["failures"]) == (0, "shop", 10, 0), done.stderr
    named = by_name(row)
    assert (named["GET browse"]["requests"], named["PUT order"]["requests"]) == (row["reads_ok"], row["writes_ok"])
    assert row["thresholds"][0]["value"] == pytest.approx(named["GET browse"]["p99_us"], rel=0.01)
    assert row["verification"]["checked"] == row["verification"]["by_probe"] > 0
    assert "own writes are not verified" in finding(row, "durability")["summary"]
    assert finding(row, "locustfile")["status"] == "passed"
    with (tmp_path / "results/small-shop_stats.csv").open() as file:
        stats = {one["Name"]: one for one in csv.DictReader(file)}
    assert int(stats["browse"]["Request Count"]) == row["reads_ok"]
    assert float(stats["Aggregated"]["Requests/s"]) == pytest.approx(row["rps"], rel=0.3)
    assert any("PUT order" in page.read_text() for page in (tmp_path / "results").rglob("*.md"))
    assert read_summary(tmp_path / "results/small-shop_summary.json")[0].outcome.named.keys() == named.keys()
    with urllib.request.urlopen(f"{node.urls[0]}/api/v1/configs") as response:
        assert json.load(response) == []


def test_classes_listeners_and_imports_work_in_several_workers(node, tmp_path):
    (tmp_path / "beside.py").write_text("NAME = 'nap'\n")
    write(
        tmp_path,
        """
        import threading, uuid
        from beside import NAME
        has_napped = threading.Event()
        for event in ("init", "test_start", "test_stop", "quitting"):
            getattr(events, event).add_listener(lambda event=event, **_: print("fired", event))
        print("key", os.environ["BENCH_API_KEY"])

        class Sleeper(User):
            weight = 2
            def on_start(self):
                events.request.fire(request_type="X", name="start", response_time=None, response_length=0)
            @task
            def nap(self):
                with self.environment.events.request.measure("READ", NAME):
                    time.sleep(0.1)
                has_napped.set()

        class Fast(FastHttpUser):
            host = "http://127.0.0.1:1"
            def on_start(self):
                has_napped.wait()  # or its own names may use up the rows first
            def on_stop(self):
                print("stopped")
            @task
            def look(self):
                self.client.get(f"/health?{uuid.uuid4()}")
        """,
    )
    done, row = headless(node.urls[0], tmp_path, "--users", "6", "--workers", "2")
    assert (done.returncode, row["failures"]) == (0, 0), done.stderr
    named = by_name(row)
    assert named["X start"]["requests"] == 4
    assert named["(other)"]["requests"] > 0
    assert len(named) <= 101
    assert sum(one["requests"] for one in named.values()) == row["requests"]
    assert 0 < row["per_node"][node.urls[0]] <= row["requests"] - 4 - named["READ nap"]["requests"]
    assert done.stderr.count("requests of the type 'X' count as writes") == 1
    output = (tmp_path / "results/small-own_output.log").read_text()
    for line in ("fired init", "fired test_start", "fired test_stop", "fired quitting", "key (hidden)"):
        assert output.splitlines().count(line) == 3, output  # the master too
    assert output.splitlines().count("stopped") == 2
    assert "fired" not in done.stdout + done.stderr


DISTRIBUTED = """
from locust.runners import MasterRunner, WorkerRunner
item = None

def note(text):
    with open("notes", "a") as file:
        file.write(text + "\\n")

def take(msg, **_):
    global item
    item = msg.data

@events.init.add_listener
def init(environment, **_):
    note(f"init {type(environment.runner).__name__}")
    if isinstance(environment.runner, WorkerRunner):
        environment.runner.register_message("item", take)
    else:
        environment.runner.register_message("used", lambda msg, **_: note(f"used {msg.data}"))

@events.test_start.add_listener
def prepare(environment, **_):
    if not isinstance(environment.runner, WorkerRunner):
        time.sleep(0.2)
        note("prepared")
        for number, worker in enumerate(environment.runner.clients):
            environment.runner.send_message("item", number, worker)

@events.quitting.add_listener
def judge(environment, **_):
    if isinstance(environment.runner, MasterRunner):
        print("requests", environment.stats.total.num_requests)
        environment.process_exit_code = 3

class Client(HttpUser):
    wait_time = constant(0.05)
    def on_start(self):
        assert "prepared" in open("notes").read()
        self.environment.runner.send_message("used", item)
    @task
    def look(self):
        self.client.get("/health")
"""
DISTRIBUTED_NOTES = ["init MasterRunner", "init WorkerRunner", "init WorkerRunner", "prepared", "used 0", "used 1"]


@pytest.mark.slow
def test_several_workers_have_one_master_that_prepares_sends_messages_and_sees_all_requests(node, tmp_path):
    write(tmp_path, DISTRIBUTED)
    done, row = headless(node.urls[0], tmp_path, "--users", "2", "--workers", "2", "--duration", "4")
    assert sorted((tmp_path / "notes").read_text().splitlines()) == DISTRIBUTED_NOTES, done.stderr
    assert (done.returncode, row["users"], row["failures"]) == (1, 2, 0), done.stderr
    assert "exit code 3" in finding(row, "locustfile")["summary"]
    assert f"requests {row['requests']}\n" in (tmp_path / "results/small-own_output.log").read_text()


EARLY_EVENTS = """
import locust.runners

locust.runners.CPU_MONITOR_INTERVAL = 0.01
state = {}

@events.init.add_listener
def prepare(environment, **_):
    environment.runner.register_message("hello", lambda **_: open("greeted", "a").write("x"))
    time.sleep(0.1)
    state["ready"] = True
    events.report_to_master.add_listener(lambda data, **_: data.update(mine=1))
    events.worker_connect.add_listener(lambda client_id: environment.runner.send_message("hello", None, client_id))

for event in (events.report_to_master, events.usage_monitor, events.heartbeat_received):
    event.add_listener(lambda **_: state["ready"])
events.worker_report.add_listener(lambda data, **_: data["mine"])
"""


def test_no_event_or_message_comes_before_init(node, tmp_path):
    write(tmp_path, IDLE + EARLY_EVENTS)
    done, row = headless(node.urls[0], tmp_path, "--users", "2", "--workers", "2")
    assert (finding(row, "locustfile")["status"], (tmp_path / "greeted").read_text()) == ("passed", "xx"), done.stderr


@pytest.mark.parametrize(
    ("event", "reset", "workers", "status"),
    [
        ("spawning_complete", "reset_all()", "1", "warning"),
        ("worker_report", "clear_all()", "2", "warning"),
        pytest.param("spawning_complete", "total.reset()", "1", "warning", marks=pytest.mark.slow),
        pytest.param("test_stop", "clear_all()", "1", "warning", marks=pytest.mark.slow),
        ("test_start", "reset_all()", "2", "passed"),
        pytest.param("test_start", "clear_all()", "1", "passed", marks=pytest.mark.slow),
    ],
)
def test_a_reset_of_the_statistics_is_a_warning_once_users_run(node, tmp_path, event, reset, workers, status):
    listener = f"events.{event}.add_listener(lambda **_: environment.stats.{reset})"
    write(tmp_path, f"{IDLE}@events.init.add_listener\ndef prepare(environment, **_):\n    {listener}\n")
    done, row = headless(node.urls[0], tmp_path, "--users", "2", "--workers", workers, "--duration", "4")
    found = finding(row, "locustfile")
    assert (found["status"], "--warmup" in found["summary"]) == (status, status == "warning"), done.stderr


@pytest.mark.slow
def test_stock_locust_does_the_same_with_two_processes(node, tmp_path):
    write(tmp_path, DISTRIBUTED)
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = str(free.getsockname()[1])
    flags = ["--master-bind-host", "127.0.0.1", "--master-bind-port", port, "--master-port", port, "-H", node.urls[0]]
    command = [sys.executable, "-m", "locust", "-f", "own.py", "--headless", "--processes", "2", *flags]
    done = subprocess.run(
        [*command, "-u2", "-r2", "-t4"], cwd=tmp_path, capture_output=True, timeout=LONG_S, check=False
    )
    assert (done.returncode, sorted((tmp_path / "notes").read_text().splitlines())) == (3, DISTRIBUTED_NOTES)


def test_a_stop_ends_the_workers_load_while_the_master_still_tears_down(node, tmp_path):
    write(
        tmp_path,
        """
        from pathlib import Path
        from locust.runners import MasterRunner

        @events.test_stop.add_listener
        def tear_down(environment, **_):
            while isinstance(environment.runner, MasterRunner) and not Path("stopped").exists():
                time.sleep(0.01)

        class Client(HttpUser):
            wait_time = constant(0.05)
            def on_stop(self):
                Path("stopped").touch()
            @task
            def look(self):
                self.client.get("/health")
                Path("began").touch()
        """,
    )
    flags = ["--headless", "--nodes", node.urls[0], "-f", "own.py", "-u", "2", "--workers", "2", "-t", "300"]
    started = StartedProgram(flags, tmp_path)
    try:
        wait_for((tmp_path / "began").exists, "a request")
        started.note_ports()
        started.process.send_signal(signal.SIGINT)
        assert started.wait_end() == 130, started.said()
    finally:
        started.process.kill()
    assert (tmp_path / "stopped").exists()
    started.assert_nothing_left(temporary_too=False)


@pytest.mark.parametrize(
    ("task", "duration", "reason"),
    [
        ("os._exit(9)", "300", "ended during the run"),
        pytest.param("while True: pass", "1", "a task did not yield", marks=pytest.mark.slow),
    ],
)
def test_a_master_does_not_wait_for_workers_that_are_lost(node, tmp_path, task, duration, reason):
    write(tmp_path, f"class Broken(User):\n    @task\n    def work(self):\n        {task}\n")
    done, row = headless(node.urls[0], tmp_path, "--users", "2", "--workers", "2", "--duration", duration)
    assert done.returncode == 7, done.stderr
    assert reason in row["reasons"][0]["text"]
    assert "master" not in row["reasons"][0]["text"]


def test_a_class_with_another_host_reaches_it_and_long_names_keep_their_rows(node, tmp_path):
    asked = []

    class Service(BaseHTTPRequestHandler):
        def do_GET(self):
            asked.append(self.path)
            self.send_response(204)
            self.end_headers()

    long_name = "/search?" + "x" * 120
    with ThreadingHTTPServer(("127.0.0.1", 0), Service) as service:
        threading.Thread(target=service.serve_forever, daemon=True).start()
        write(
            tmp_path,
            f"""
            class Store(HttpUser):
                host, wait_time = "{node.urls[0]}", constant(0.05)
                @task
                def look(self):
                    self.client.get("/health", name="{long_name}1")
            class Login(HttpUser):
                host, wait_time = "http://127.0.0.1:{service.server_port}/auth", constant(0.05)
                @task
                def look(self):
                    self.client.get("/login", name="{long_name}2")
            """,
        )
        try:
            done, row = headless(node.urls[0], tmp_path, "--users", "2")
        finally:
            service.shutdown()
    assert (done.returncode, set(asked)) == (0, {"/auth/login"}), done.stderr
    assert by_name(row).keys() == {f"GET {long_name}1", f"GET {long_name}2"}
    assert row["per_node"][node.urls[0]] == by_name(row)[f"GET {long_name}1"]["requests"]
    assert "Login sends to its own host" in done.stderr


def test_exceptions_are_counted_with_their_tracebacks_and_fail_the_run(node, tmp_path):
    write(
        tmp_path,
        """
        events.test_start.add_listener(lambda **_: 1 / 0)
        class Broken(HttpUser):
            def on_stop(self):
                raise OSError("in on_stop")
            @task
            def look(self):
                self.client.get("/health")
                if not hasattr(self, "raised"):
                    self.raised = True
                    raise ValueError(os.environ["BENCH_API_KEY"])
                time.sleep(0.05)
        """,
    )
    typo = "failures{name:/helth}.count==0"
    done, row = headless(node.urls[0], tmp_path, "--users", "3", "--threshold", typo)
    found = finding(row, "locustfile")
    assert (row["state"], found["exit_code"], found["metrics"]) == ("failed", 1, {"exceptions": 7}), found
    assert "3 × ValueError: (hidden)" in found["evidence"]["notes"]
    assert any("own.py:13 in look" in note for note in found["evidence"]["notes"])
    assert row["thresholds"][0]["state"] == "unknown"
    assert "ZeroDivisionError" in (tmp_path / "results/small-own_exceptions.csv").read_text()
    assert ADMIN not in done.stdout + done.stderr


@pytest.mark.parametrize(
    ("text", "flags", "message"),
    [
        ("def broken(:\n", "", "own.py:3: SyntaxError"),
        ("import beside\n", "", "beside.py:2: ModuleNotFoundError: No module named 'missing'"),
        ("", "", "No User class found"),
        ("os._exit(3)\n", "", "exited with code 3"),
        (IDLE + RAMP, "--workers 2", "a load shape (Ramp) runs in one worker"),
        (IDLE + RAMP, "-- --reset-stats", "--reset-stats is not supported with a load shape"),
        (IDLE + REQUIRED, "", "the following arguments are required: --mine"),
        (IDLE + BROKEN_PARSER, "-- --mine a", "own.py:9: KeyError: 'absent'"),
        (IDLE + BROKEN_PARSER, "", "own.py:9: KeyError: 'absent'"),
        (IDLE, "-- --tgas a", "unrecognized arguments: --tgas"),
        (IDLE, "-- Idel", "Unknown User(s): Idel"),
        (IDLE, "-- --list", "option --list runs no load"),
        (IDLE, "-- --help", "option --help runs no load"),
        (IDLE, "-- -f beside.py", "--locustfile is not supported after --"),
        (IDLE, "-- --config absent.conf", "absent.conf"),
    ],
    ids=lambda value: value[-25:],
)
def test_a_file_that_cannot_run_is_refused_before_any_write(text, flags, message, tmp_path, run_here):
    write(tmp_path, text)
    (tmp_path / "beside.py").write_text("\nimport missing\n")
    writes = []
    with LyingCluster(lambda *write: writes.append(write)) as cluster:
        done = run_here(["--headless", "--nodes", cluster.nodes, "-f", "own.py", *flags.split()])
    assert (done.returncode, writes, len(done.stderr.splitlines())) == (2, [], 1), done.stderr
    assert message in done.stderr


def test_both_http_users_trust_the_given_ca(tmp_path):
    write(tmp_path, IDLE + IDLE.replace("Idle(HttpUser)", "Fast(FastHttpUser)").replace("health", "health/ready"))
    with tls_cluster(tmp_path) as cluster:
        done, row = headless(",".join(cluster.urls), tmp_path, "--ca-file", str(cluster.authority.file))
    assert (done.returncode, row["error_texts"], len(by_name(row)), len(row["per_node"])) == (0, {}, 2, 3), done.stderr


def test_a_file_that_deletes_seeded_keys_does_not_fail_the_next_scenario(tmp_path):
    write(
        tmp_path,
        """
        import json
        class Remover(HttpUser):
            @task
            def remove(self):
                for one in json.load(open(os.environ["BENCH_KEY_REGISTRY_FILE"]))[:20]:
                    path = "/api/v1/namespaces/{namespace}/config/{key}".format(**one)
                    self.client.delete(path, name="key", headers={"X-Api-Key": os.environ["BENCH_API_KEY"]})
                self.environment.runner.quit()
        """,
    )
    flags = ["-f", "own.py", "--scenario", "own,read-1u", "--users", "1", "--duration", "5", "--json"]
    done = run([*HEADLESS_DEMO, *flags], tmp_path, timeout_s=LONG_S)
    own, reads = json.loads(done.stdout)["scenarios"]
    assert (own["writes_ok"], own["stopped_early"], reads["failures"], done.returncode) == (20, True, 0, 0), done.stderr


def test_compare_notices_a_changed_import(node, tmp_path):
    write(tmp_path, "import beside\n" + IDLE)
    ids = []
    for text in ("A = 1", "A = 22"):
        (tmp_path / "beside.py").write_text(text)
        ids.append(headless(node.urls[0], tmp_path, "--duration", "0.5")[1]["run_id"])
    compared = run(["compare", *ids], tmp_path)
    assert len(set(re.findall(r"sha256\s+([0-9a-f]{12})", compared.stdout + compared.stderr))) == 2, compared


def test_a_task_that_never_yields_blocks_neither_a_fault_nor_the_end(tmp_path):
    write(tmp_path, "class Spin(User):\n    @task\n    def spin(self):\n        while True: pass\n")
    flags = ["-f", "own.py", "--duration", "3", "--faults", "pause follower @1s for 1s", "--json"]
    done = run([*HEADLESS_DEMO, *flags], tmp_path, timeout_s=LONG_S)
    row = json.loads(done.stdout)["scenarios"][0]
    assert done.returncode == 7, done.stderr
    assert "a task did not yield" in row["invalid"]
    assert [one["kind"] for one in row["faults"]] == ["pause", "resume"]


@pytest.mark.linux
def test_an_interrupt_ends_a_stuck_worker_and_its_children_and_none_had_the_key(node, tmp_path):
    write(
        tmp_path,
        """
        import subprocess
        class Spin(User):
            @task
            def spin(self):
                subprocess.Popen(["sleep", "300"])
                open("kept", "w").close()
                while True: pass
        """,
    )
    program = StartedProgram(["--headless", "--nodes", node.urls[0], "-f", "own.py", "--duration", "5m"], tmp_path)
    try:
        wait_for((tmp_path / "kept").exists, program.said, LONG_S)
        family = psutil.Process(program.process.pid).children(recursive=True)
        assert "sleep" in [one.name() for one in family]
        assert not [one for one in family if ADMIN in str((one.environ(), one.cmdline()))]
        program.process.send_signal(signal.SIGINT)
        assert program.wait_end() == 130
        program.assert_nothing_left(temporary_too=False)
        assert {one.name for one in tmp_path.glob("confman-tui*")} == set()
    finally:
        program.process.kill()


@pytest.mark.alone
def test_a_drill_is_measured_by_the_probe_and_fails_with_its_file(tmp_path):
    write(tmp_path, IDLE + "        assert False\n")
    done = run(["drill", *SCREEN_DEMO, "-f", "own.py", "--rounds", "1"], tmp_path, timeout_s=LONG_S)
    assert done.returncode == 1, done.stderr
    assert "exceptions in the locustfile" in done.stdout
    assert "no round" not in done.stdout


def test_the_dashboard_runs_a_file_whose_users_follow_the_leader_through_a_kill(tmp_path):
    write(tmp_path, IDLE + "        print('TEARS', self.host)\n        open('hosts', 'a').write(self.host + '\\n')\n")
    program = TerminalProgram([*SCREEN_DEMO, "-f", "own.py", "--reads", "leader", "--duration", "5m"], tmp_path)

    def hosts():
        return set((tmp_path / "hosts").read_text().split()) if (tmp_path / "hosts").exists() else set()

    try:
        program.wait_idle()
        program.press("A")
        wait_for(hosts, program.said, LONG_S)
        before = hosts()
        program.press("k")
        wait_for(lambda: hosts() > before, program.said, LONG_S)
        program.press("\r")
        program.wait_shows("GET /health")
        program.press("qs")
        row = program.summary("own")
        assert len([node for node in row["by_node"] if node["requests"] > node["failed"]]) > 1
        assert row["failures_by_cause"]["refused"] > 0
        assert row["elections"]
        assert not program.shows("TEARS")
    finally:
        program.end()
