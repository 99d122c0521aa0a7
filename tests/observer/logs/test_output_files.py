"""Following what real processes write."""

import os
import socket
import subprocess
import sys
from contextlib import ExitStack, closing
from functools import partial

import psutil
import pytest

from confman_tui.cluster.node_logs import LogState
from confman_tui.observer.logs.log_tail import LogTail
from confman_tui.observer.logs.output_files import OutputFiles

pytestmark = pytest.mark.linux

SERVER = """
import os, socket, sys
done = socket.socket(fileno=0)
for order in done.makefile():
    verb, _, text = order.strip().partition(" ")
    if verb == "reopen":
        os.dup2(os.open(text, os.O_WRONLY | os.O_CREAT | os.O_APPEND), 1)
    else:
        os.write(int(verb), text.encode() + b"\\n")
    done.send(b".")
"""


class Server:
    def __init__(self, stack, stdout, stderr=subprocess.STDOUT, wrapper=()):
        self._orders, theirs = map(stack.enter_context, socket.socketpair())
        command = [*wrapper, sys.executable, "-c", SERVER]
        self.process = stack.enter_context(subprocess.Popen(command, stdin=theirs, stdout=stdout, stderr=stderr))
        stack.callback(self.end)
        self.do("1 an old line")

    def do(self, order):
        self._orders.send(f"{order}\n".encode())
        self._orders.recv(1)

    def end(self):
        self._orders.close()
        self.process.wait()


@pytest.fixture
def start():
    with ExitStack() as stack:

        def start(path, mode="a", **options):
            if isinstance(path, int):
                return Server(stack, path, **options)
            with path.open(mode) as file:
                return Server(stack, file, **options)

        yield start


class Follower:
    def __init__(self):
        self._tails = []
        self.files = OutputFiles("a", self._new_tail, set())
        self.pid = None

    def _new_tail(self):
        self._tails.append(LogTail("a", None, ()))
        return self._tails[-1]

    def read(self, server=None):
        self.pid = server.process.pid if server else self.pid
        self.files.follow(self.pid, 0.0)
        self.files.mark_end()
        return [line.text for line in self.files.read(0.0)]

    def close(self):
        for tail in self._tails:
            tail.close()


@pytest.fixture
def follower():
    with closing(Follower()) as follower:
        yield follower


def test_both_streams_are_followed_from_their_present_end(start, follower, tmp_path):
    with (tmp_path / "err").open("a") as errors:
        server = start(tmp_path / "out", stderr=errors)
    assert follower.read(server) == []
    server.do("1 to out")
    server.do("2 to err")
    assert follower.read() == ["to out", "to err"]
    assert follower.files.source.paths == (str(tmp_path / "out"), str(tmp_path / "err"))


@pytest.mark.parametrize("mode", ["a", "w"])
def test_a_truncation_loses_and_repeats_nothing_even_if_the_file_has_grown_again(start, follower, tmp_path, mode):
    server = start(log := tmp_path / "log", mode)
    follower.read(server)
    os.truncate(log, 0)
    server.do("1 a line that is longer than the old one")
    assert follower.read() == ["a line that is longer than the old one"]


def test_a_rotation_is_followed_whether_or_not_the_node_opens_the_new_file(start, follower, tmp_path):
    server = start(log := tmp_path / "log")
    follower.read(server)
    log.rename(tmp_path / "log.1")
    log.touch()
    server.do("1 still in the old file")
    assert follower.read() == ["still in the old file"]
    (tmp_path / "log.1").unlink()
    server.do("1 in the deleted file")
    server.do(f"reopen {log}")
    server.do("1 in the new file")
    assert follower.read() == ["in the deleted file", "in the new file"]


@pytest.mark.parametrize("how", ["append", "truncate", "wipe"])
def test_a_restarted_nodes_first_lines_are_read_before_its_process_is_known(start, follower, tmp_path, how):
    server = start(log := tmp_path / "log")
    follower.read(server)
    server.do("1 last words")
    server.end()
    assert follower.read() == ["last words"]
    if how == "wipe":
        log.unlink()
        assert follower.read() == []
    again = start(log, "a" if how == "append" else "w")
    assert follower.read() == ["an old line"]
    again.do("1 next")
    assert follower.read(again) == ["next"]
    assert follower.files.source.state is LogState.FILE


def test_a_pipe_and_a_terminal_are_left_to_their_readers(start):
    for source, sink in (os.pipe(), os.openpty()):
        follower = Follower()
        assert follower.read(start(sink)) == []
        assert follower.files.source.state is LogState.NO_FILE
        assert os.read(source, 100).startswith(b"an old line")
        os.close(source)
        os.close(sink)


def test_a_pipe_in_the_place_of_a_dead_nodes_file_is_not_opened(start, follower, tmp_path):
    server = start(log := tmp_path / "log")
    follower.read(server)
    server.end()
    log.unlink()
    os.mkfifo(log)
    assert follower.read() == []
    with pytest.raises(OSError, match="No such device"):  # it has no reader
        os.open(log, os.O_WRONLY | os.O_NONBLOCK)


def test_a_file_that_another_server_writes_is_not_followed_even_while_that_one_is_down(start, follower, tmp_path):
    server = start(tmp_path / "all")
    other = start(tmp_path / "all")
    follower.read(server)
    other.end()
    server.do("1 whose line is this?")
    assert follower.read() == []
    assert follower.files.source.state is LogState.SHARED_FILE


def test_the_process_that_started_the_node_may_share_its_file(start, follower, tmp_path):
    parent = start(
        tmp_path / "log", wrapper=(sys.executable, "-c", "import subprocess, sys; subprocess.run(sys.argv[1:])")
    )
    (node,) = psutil.Process(parent.process.pid).children()
    follower.pid = node.pid
    follower.read()
    parent.do("1 a line")
    assert follower.read() == ["a line"]


def test_another_users_file_is_not_opened(start, follower, tmp_path, monkeypatch):
    server = start(tmp_path / "log")
    monkeypatch.setattr(os, "getuid", partial(int, os.getuid() + 1))
    follower.read(server)
    assert (follower.files.source.state, follower.files.source.paths) == (LogState.OTHER_USER, ())
