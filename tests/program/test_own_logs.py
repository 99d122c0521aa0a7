"""The logs of real servers that this program did not start: by their files, and by a command through a real sshd."""

import gzip
import json
import signal
import subprocess
import sys
import time
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import psutil
import pytest

from confman_tui.observer.logs.new_messages import LEARNING_S
from tests.support import shifted_log
from tests.support.consul import consul_cluster
from tests.support.etcd_members import etcd_members
from tests.support.hosted_program import hosted, run_hosted
from tests.support.program import PROGRAM, environment, runs
from tests.support.services import sshd
from tests.support.vault import vault_cluster
from tests.support.waiting import wait_for

SHIFT_S = -433


@contextmanager
def own_etcd():
    with etcd_members() as cluster:
        yield {member.url: member.folder / f"{member.name}.log" for member in cluster.members}, cluster, {}


@contextmanager
def own_consul():
    with consul_cluster(config={"log_level": "info"}) as cluster:
        yield {agent.url: agent.log for agent in cluster.servers}, cluster, {}


@contextmanager
def own_vault():
    with vault_cluster() as cluster:
        yield {server.url: server.log for server in cluster.servers}, cluster, {"CONFMAN_BENCH_API_KEY": cluster.token}


class Watch:
    def __init__(self, home, nodes, flags, variables):
        home.mkdir()
        self.home = home
        self._output = home / "output.jsonl"
        command = [*PROGRAM, "watch", "--json", "--nodes", ",".join(nodes), "--poll-timeout", "2s", *flags]
        with self._output.open("w") as output:
            self.process = subprocess.Popen(
                command, cwd=home, env=environment(home, **variables), stdin=subprocess.DEVNULL, stdout=output
            )

    def lines(self, event):
        lines = map(json.loads, self._output.read_text().split("\n")[:-1])
        return [line for line in lines if line["event"] == event]

    def descendants(self):
        return psutil.Process(self.process.pid).children(recursive=True)

    def open_paths(self):
        with suppress(psutil.Error):
            return {Path(file.path) for child in self.descendants() for file in child.open_files()}
        return set()

    def logged_steps(self):
        """The events from logs in the latest election that has a winner."""
        elections = [line for line in self.lines("election") if line["new_leader"] is not None]
        return [event for election in elections[-1:] for event in election["events"] if event["source"] == "log"]

    def end(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait()


def winners_steps(watch):
    events = watch.logged_steps()
    wins = [(event["node"], event["term"]) for event in events if event["kind"] == "win"]
    return [(event["kind"], *wins[-1]) for event in events if wins and (event["node"], event["term"]) == wins[-1]]


@pytest.mark.parametrize(
    "own_cluster",
    [
        pytest.param(own_etcd, marks=pytest.mark.etcd, id="etcd"),
        pytest.param(own_consul, marks=[pytest.mark.consul, pytest.mark.slow], id="consul"),
        pytest.param(own_vault, marks=[pytest.mark.vault, pytest.mark.slow], id="vault"),
    ],
)
def test_an_election_has_its_logged_steps_by_files_and_through_ssh_with_a_wrong_clock(tmp_path, own_cluster):
    with ExitStack() as stack:
        logs, cluster, variables = stack.enter_context(own_cluster())
        path = stack.enter_context(sshd(tmp_path / "ssh", "true"))
        for url, log in logs.items():
            (tmp_path / url.rpartition(":")[2]).symlink_to(log)
        command = f"ssh {{host}} {sys.executable} {shifted_log.__file__} {tmp_path}/{{port}} {SHIFT_S}"
        by_files = Watch(tmp_path / "files", logs, [], variables)
        stack.callback(by_files.end)
        by_ssh = Watch(tmp_path / "command", logs, ["--log-cmd", command], {**variables, "PATH": path})
        stack.callback(by_ssh.end)
        wait_for(lambda: by_files.open_paths() >= {log.resolve() for log in logs.values()}, by_files.open_paths)
        wait_for(lambda: len(list(tmp_path.glob("*.followed"))) == len(logs), "the log commands")
        children = by_ssh.descendants()

        old_leader = cluster.leader()
        old_leader.process.kill()

        for watch in (by_files, by_ssh):
            wait_for(
                lambda watch=watch: {"campaign", "win"} <= {step[0] for step in winners_steps(watch)},
                watch.logged_steps,
            )
            assert all(event["node"] != old_leader.url for event in watch.logged_steps() if event["kind"] == "win")
            assert not any(event["line"] for event in watch.logged_steps())
    assert not any(runs(child.pid) for child in children)


@pytest.mark.etcd
@pytest.mark.parametrize(
    ("flags", "has_events", "has_lines"), [("", True, False), ("--logs save", True, True), ("--logs off", False, False)]
)
def test_a_line_reaches_a_file_only_if_the_user_says_so(tmp_path, flags, has_events, has_lines):
    with etcd_members() as cluster:
        arguments = "--headless --scenario write-1u --duration 7 --rate 10 --allow-faults --yes --late 0"
        arguments += f" --verbose --json --report html --nodes {','.join(cluster.urls)} {flags}"
        done = run_hosted([*arguments.split(), "--faults", "pause leader @2s for 4s"], tmp_path)
    assert done.stdout, done.stderr
    result = json.loads((tmp_path / "results/small-write-1u_summary.json").read_text())
    written = done.stdout + done.stderr + "".join(map(text_of, tmp_path.rglob("*")))
    events = [event for election in result["elections"] for event in election["events"]]
    assert any(event["source"] == "log" for event in events) == has_events
    assert ("became leader" in written) == has_lines
    assert any(tmp_path.rglob("nodes.log")) == has_lines
    assert [bool(node["peak_memory_bytes"]) for node in result["node_resources"]] == [True] * 3


@pytest.mark.etcd
def test_a_log_command_that_prints_nothing_is_named_after_an_election(tmp_path):
    def states():
        return {log["state"] for line in watch.events("election") for log in line["context"]["unread_logs"]}

    with etcd_members() as cluster, ExitStack() as stack:
        command = f"sh -c 'touch {tmp_path}/{{port}}.followed; echo no permission; exec sleep 300'"
        arguments = ["watch", "--json", "--nodes", ",".join(cluster.urls), "--poll-timeout", "2s", "--log-cmd", command]
        watch = stack.enter_context(hosted(arguments, tmp_path))
        wait_for(lambda: len(list(tmp_path.glob("*.followed"))) == 3, "the log commands")
        watch.wait_event("leader_serving")
        cluster.leader().kill()
        assert wait_for(states, watch.printed) == {"command_silent"}


@pytest.mark.etcd
def test_the_times_of_snapshots_are_saved_without_their_lines(tmp_path, monkeypatch):
    monkeypatch.setenv("ETCD_SNAPSHOT_COUNT", "10")
    with etcd_members(steady=True) as cluster:
        arguments = f"--headless --scenario write-10u --duration 4 --rate 20 --nodes {','.join(cluster.urls)}"
        done = run_hosted(arguments.split(), tmp_path)
        logs = "".join(text_of(member.folder / f"{member.name}.log") for member in cluster.members)
    snapshots = json.loads((tmp_path / "results/small-write-10u_summary.json").read_text())["snapshots"]
    assert 0 < snapshots["count"] <= logs.count("saved snapshot")
    assert snapshots["p99_with_us"] > 0
    assert "saved snapshot" not in "".join(map(text_of, tmp_path.rglob("*")))
    assert "· nodes: " in done.stdout


def text_of(path):
    if not path.is_file():
        return ""
    return (gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()).decode(errors="replace")


@pytest.mark.etcd
@pytest.mark.linux
def test_a_leaders_failed_write_is_found_in_its_log_and_its_text_is_saved_only_on_request(tmp_path):
    def failures(watch):
        diagnoses = (line["diagnosis"] for line in watch.lines("election"))
        return [line for diagnosis in diagnoses for line in diagnosis["unusual_lines"] if line["level"] == "fatal"]

    with ExitStack() as stack:
        logs, cluster, _ = stack.enter_context(own_etcd())
        leader = cluster.leader()
        cluster.call(leader, "kv/put", key="YQ==", value="YWFh" * 300_000)
        watches = [Watch(tmp_path / mode, logs, ["--logs", mode], {}) for mode in ("events", "save")]
        for watch in watches:
            stack.callback(watch.end)
        wait_for(lambda: all(watch.open_paths() >= {*map(Path.resolve, logs.values())} for watch in watches), "logs")
        learned_at = time.monotonic() + LEARNING_S
        wait_for(lambda: time.monotonic() > learned_at, "the usual lines to be known")

        leader = cluster.leader()
        follower, _ = cluster.followers()
        psutil.Process(leader.process.pid).rlimit(psutil.RLIMIT_FSIZE, (800_000, 800_000))  # below the WAL's end
        cluster.call(follower, "kv/put", key="YQ==", value="YQ==")
        wait_for(lambda: all(map(failures, watches)), lambda: watches[0].lines("election"))

    for watch, is_saved in zip(watches, (False, True), strict=True):
        assert failures(watch)[-1]["node"] == leader.url
        assert any(event["kind"] == "disk_error" for line in watch.lines("election") for event in line["events"])
        files = (path for path in watch.home.rglob("*") if path.is_file())
        texts = (gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes() for path in files)
        assert any(b"file too large" in text for text in texts) == is_saved
