"""Real commands, on a clock that the test moves."""

import shlex
import signal
import subprocess
import sys

import psutil
import pytest

from confman_tui.cluster.node_logs import LogState
from confman_tui.core.secret import remember
from confman_tui.observer.logs.log_command import MAX_PARSED_LINES_PER_S, CommandTrouble, LogCommand
from confman_tui.observer.logs.remote_clock import RemoteClock
from tests.support.program import runs
from tests.support.waiting import wait_for

WIN = "raft2026/12/31 07:22:45 INFO: a1 became leader at term 3"


class Followed:
    def __init__(self, *argv):
        self.now = 1000.0
        self.lines = []
        self.command = LogCommand("a", argv, (), RemoteClock({}, "a"), lambda: self.now)

    def read_until(self, condition, step_s=0.0):
        """The clock moves by ``step_s`` at each read, or only while the command waits for its next start."""

        def read():
            self.now += step_s or (0.0 if self.command._process else 1.0)
            self.lines += self.command.read(self.now)
            return condition()

        wait_for(read, lambda: f"{self.command.starts} starts, {self.lines[-3:]}")

    @property
    def texts(self):
        return [line.text for line in self.lines]


@pytest.fixture
def follow():
    started = []

    def start(*argv):
        started.append(Followed(*argv))
        return started[-1]

    yield start
    for followed in started:
        followed.command.begin_ending()
        followed.command.wait_until_ended(30)


@pytest.mark.parametrize(
    ("argv", "trouble"),
    [
        (("sh", "-c", "echo a secret >&2; exit 255"), CommandTrouble("a", exit_code=255)),
        (("true",), CommandTrouble("a", exit_code=0)),
        (("/no/such/program",), CommandTrouble("a", start_error="No such file or directory")),
    ],
)
def test_a_failing_command_is_reported_once_and_given_up_after_five_starts(follow, argv, trouble):
    followed = follow(*argv)
    followed.read_until(lambda: followed.command.source.state is LogState.COMMAND_FAILED)
    followed.command.read(followed.now + 1e6)
    assert (followed.command.starts, followed.command.troubles) == (5, [trouble])


def test_a_command_that_ends_with_its_node_waits_for_that_node(follow):
    followed = follow("true")
    followed.command.node_responds = False
    followed.read_until(lambda: followed.now > 1010)
    assert (followed.command.starts, followed.command.troubles) == (1, [])
    followed.command.node_responds = True
    followed.read_until(lambda: followed.command.starts == 2)


@pytest.mark.heavy
def test_a_new_start_repeats_no_line_and_misses_none(follow, tmp_path):
    log = tmp_path / "log"
    log.write_text("2026-12-31T07:00:00.100Z ERROR first\n   at Its.Frame()\n")
    followed = follow("cat", str(log))
    followed.read_until(lambda: followed.lines)
    log.write_text(log.read_text() + "2026-12-31T07:00:00.200Z INFO second\n")
    followed.read_until(lambda: followed.command.source.state is LogState.COMMAND_FAILED and len(followed.lines) > 2)
    assert [text.split()[-1] for text in followed.texts] == ["first", "Its.Frame()", "second"]


def test_standard_error_is_log_too_without_a_prefix_and_our_secrets(follow):
    remember(["hunter22"])
    followed = follow("sh", "-c", "printf 'etcd-1  | key hunter22' >&2")
    followed.read_until(lambda: followed.lines)
    assert followed.texts[0] == "key (hidden)"


def test_a_command_has_no_terminal_and_no_input(follow):
    script = "import os, sys; print(os.getsid(0) == os.getpid(), repr(sys.stdin.read()))"
    followed = follow(sys.executable, "-c", script)
    followed.read_until(lambda: followed.lines)
    assert followed.texts[0] == "True ''"


@pytest.mark.heavy
def test_a_flood_is_reported_once_mostly_skipped_and_hides_no_win(follow):
    script = f"yes filler | head -n 9000; echo {shlex.quote(WIN)}; exec yes filler"
    followed = follow("sh", "-c", script)
    followed.read_until(lambda: WIN in followed.texts and followed.command.troubles, step_s=0.02)
    assert followed.command.troubles == [CommandTrouble("a", floods=True)]
    assert len(followed.lines) <= (followed.now - 1000 + 4) * MAX_PARSED_LINES_PER_S
    assert followed.command.skipped > 0


_READER = """
import sys, time
from confman_tui.observer.logs.command_process import CommandProcess
command = CommandProcess(sys.argv[1:], time.time)
time.sleep(100)
"""


def test_not_even_a_commands_deaf_child_outlives_a_killed_reader(tmp_path):
    pid_file = tmp_path / "pid"
    script = f"trap '' TERM HUP; sleep 100 & echo $$ $! >{pid_file}; wait"
    with subprocess.Popen([sys.executable, "-c", _READER, "sh", "-c", script]) as reader:
        try:
            pids = wait_for(lambda: pid_file.exists() and pid_file.read_text().split(), "the command")
            wait_for(lambda: len(psutil.Process(reader.pid).children()) == 2, "the process that ends the command")
        finally:
            reader.send_signal(signal.SIGKILL)
    wait_for(lambda: not any(runs(int(pid)) for pid in pids), "the command's end")
