"""The process that polls and probes: it reports what is so, keeps its secrets, and ends with the program."""

import asyncio
import os
import signal
import subprocess
import sys
from contextlib import asynccontextmanager
from functools import partial

import msgspec
import psutil
import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.polling_mode import MonitoringIntervals
from confman_tui.cluster.states import Poll
from confman_tui.core.child_process.pipes import encode_message
from confman_tui.core.child_process.start import start
from confman_tui.core.clock import now
from confman_tui.core.errors import ClusterError
from confman_tui.core.secret import Secret, decode_secret
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.observer.client import Observer
from confman_tui.observer.messages import (
    NodePolled,
    ObserverOptions,
    OperationEnded,
    ToObserver,
    ToProgram,
)
from confman_tui.observer.reports import Outbox
from tests.support.keys import ADMIN
from tests.support.operations import put
from tests.support.probe_turns import turns_of_the_probe
from tests.support.waiting import DEADLINE_S, until

texts = st.text(max_size=40)
times = st.floats(0, 2e9)
polls = st.builds(
    Poll,
    texts,
    times,
    times,
    st.sampled_from(list(PollKind)),
    st.booleans(),
    texts,
    st.none() | texts,
    st.none() | st.integers(0, 2**63 - 1),
    texts,
)


@given(polls)
def test_a_poll_survives_serialization(poll):
    message = NodePolled(poll)
    assert msgspec.json.decode(encode_message(message), type=ToProgram) == message


paces = st.builds(MonitoringIntervals, st.floats(0.01, 10), st.floats(0.01, 10), st.none() | st.floats(0, 10))


@given(st.lists(texts, min_size=1, max_size=9), texts, paces, st.floats(-1e9, 2e9))
def test_options_survive_serialization(nodes, key, pace, offset):
    options = ObserverOptions(tuple(nodes), Secret(key), pace, "abcdef", offset, 7)
    line = encode_message(options)
    assert line.count(b"\n") == 1
    assert msgspec.json.decode(line, type=ObserverOptions, dec_hook=decode_secret) == options


def test_options_do_not_show_the_key():
    options = ObserverOptions(("http://127.0.0.1:1",), "swordfish", MonitoringIntervals(), "abcdef", 0.0, 7)
    assert "swordfish" not in repr(options)


def test_a_64_bit_digest_survives_serialization():
    ended = OperationEnded(put("n", "k", 2**64 - 1, 1.0, 2.0, "u", WriteOutcome.UNKNOWN))
    assert msgspec.json.decode(encode_message(ended), type=ToProgram) == ended


@pytest.mark.parametrize(
    "line", [b'["sign","why"]', b'{"type":"BeAlert"}', b'{"type":"BookWrites","booking":1}', b'{"type":"Polling"}']
)
def test_unknown_messages_to_the_observer_are_refused(line):
    with pytest.raises(msgspec.DecodeError):
        msgspec.json.decode(line, type=ToObserver)


async def test_a_change_flushes_the_outbox_at_once():
    sent: list[tuple[object, ...]] = []
    outbox = Outbox(lambda *messages: sent.append(messages))
    first, second, third = (OperationEnded(put("n", key, 1, 1.0, 2.0, "u", WriteOutcome.UNKNOWN)) for key in "abc")
    outbox.put(first)
    assert sent == []
    outbox.put(second, at_once=True)
    assert sent == [(first, second)]
    outbox.put(third)
    await until(lambda: len(sent) == 2)
    assert sent[1] == (third,)
    outbox.flush()
    assert len(sent) == 2


class Watched:
    """An observer and what it reported."""

    def __init__(self, nodes, probe_s, command=None):
        self.polls: list[Poll] = []
        self.troubles: list[str] = []
        self.stamp = SharedWriteTimes()
        self.book = HistoryRecorder(self.stamp)
        self.observer = Observer(
            ObserverOptions(nodes, ADMIN, MonitoringIntervals(0.05, 0.05, probe_s)),
            self.book,
            self.stamp,
            self.polls.append,
            on_trouble=self.troubles.append,
            start_child=partial(start, command=command),
        )


@asynccontextmanager
async def watching(nodes, probe_s=0.03):
    watched = Watched(nodes, probe_s)
    await watched.observer.start()
    try:
        yield watched
    finally:
        await watched.observer.stop()
        # the cluster is shared with other tests
        async with ClusterClient(ADMIN, nodes=nodes) as client:
            for entry in await client.list_entries(nodes[0], PROBE_NAMESPACE):
                await client.delete_entry(nodes[0], PROBE_NAMESPACE, entry.key)


def keys_of(book):
    return [write.key for name in book.log.namespaces for write in book.log.writes(name)]


@pytest.mark.heavy
async def test_it_polls_and_probes_and_the_writes_are_there(demo):
    before = now()
    async with watching(demo.urls) as watched:
        await until(lambda: {poll.node for poll in watched.polls if poll.kind is PollKind.ANSWER} == set(demo.urls))
        # on a busy machine an answer may be late
        assert {poll.kind for poll in watched.polls} <= {PollKind.ANSWER, PollKind.TIMEOUT}
        assert all(before < poll.sent <= poll.answered < now() for poll in watched.polls)
        assert watched.book.stream.last_started is None, "nobody allowed it to write yet"
        watched.observer.set_write_logging(True)
        watched.observer.start_probe()
        await until(lambda: len(keys_of(watched.book)) >= 5)
        await watched.observer.stop_probe()
        keys = keys_of(watched.book)
        assert len(set(keys)) == len(keys)
        assert all(watched.observer.is_retired_probe_key(key) for key in keys)
        assert watched.book.log.outcome_counts()[0] == len(keys)
        async with ClusterClient(ADMIN, nodes=demo.urls) as client:
            kept = {entry.key for entry in await client.list_entries(demo.urls[0], PROBE_NAMESPACE)}
        assert kept >= set(keys)
        at_rest = watched.book.stream.last_started
        polled = len(watched.polls)
        await until(lambda: len(watched.polls) > polled + 6)
        assert watched.book.stream.last_started == at_rest, "a stopped probe writes no more"


async def test_a_write_of_an_earlier_run_that_is_reported_late_is_not_booked_in_the_next():
    """Between two runs its key was removed with all of that run, and it would seem lost."""
    watched = Watched(("http://127.0.0.1:9",), 0.1)

    def ended(key, started):
        outcome = WriteOutcome.ACKNOWLEDGED
        watched.observer._on_message(
            OperationEnded(put(PROBE_NAMESPACE, key, 1, started, started + 0.001, "n", outcome))
        )

    watched.observer.set_write_logging(True)
    ended("key-first", now())
    watched.observer.set_write_logging(False)
    sent = now()
    watched.book.take_log()
    watched.observer.set_write_logging(True)
    ended("key-late", sent)
    ended("key-second", now())
    assert keys_of(watched.book) == ["key-second"]


@pytest.mark.heavy
async def test_a_write_of_the_load_keeps_the_probe_quiet(demo):
    async with watching(demo.urls, probe_s=0.3) as watched:
        watched.observer.start_probe()
        await until(lambda: watched.book.drain(now()) and watched.book.stream.last_ack is not None)
        started: list[float] = []
        pass_on = watched.book.stream.started

        def on_started(at):
            started.append(at)
            pass_on(at)

        watched.book.started = on_started
        polled, load = len(watched.polls), list[float]()
        while len(watched.polls) < polled + 60:  # a second's polls of three nodes
            load.append(now())
            watched.stamp.set_started(load[-1])
            await asyncio.sleep(0.02)
        assert len(started) <= 1 + turns_of_the_probe(load, 0.3), "at most the one that was on its way"


@pytest.mark.heavy
async def test_an_observer_that_is_killed_is_replaced_and_goes_on_with_other_keys(demo):
    async with watching(demo.urls) as watched:
        watched.observer.set_write_logging(True)
        watched.observer.start_probe()
        await until(lambda: len(keys_of(watched.book)) >= 2)
        pid = watched.observer.pid
        assert pid is not None
        os.kill(pid, signal.SIGKILL)
        await until(lambda: watched.observer.pid not in (None, pid))
        first = set(keys_of(watched.book))
        polled = len(watched.polls)
        await until(lambda: len(watched.polls) > polled and set(keys_of(watched.book)) > first)
        keys = keys_of(watched.book)
        assert len(set(keys)) == len(keys)
        assert all(watched.observer.is_retired_probe_key(key) for key in keys)
        assert watched.troubles == ["the polling process ended (it was killed by SIGKILL) and is being restarted"]


@pytest.mark.heavy
async def test_its_process_hides_the_key_and_ends_with_it(demo, monkeypatch):
    monkeypatch.setenv("CONFMAN_BENCH_API_KEY", ADMIN)
    async with watching(demo.urls) as watched:
        pid = watched.observer.pid
        assert pid is not None
        process = psutil.Process(pid)
        assert ADMIN not in " ".join(process.cmdline())
        assert ADMIN not in " ".join(process.environ().values())
    assert not psutil.pid_exists(pid)


@pytest.mark.parametrize(
    ("command", "words"),
    [
        (["/nonexistent/python"], "can't be started: No such file or directory"),
        ([sys.executable, "-c", "raise SystemExit(3)"], "did not begin: it exited"),
        (
            [sys.executable, "-c", 'print(\'{"type":"ObserverCrashed","error":"no sockets left"}\')'],
            "did not begin: no sockets left",
        ),
    ],
)
async def test_an_observer_that_fails_to_start_is_reported(command, words):
    watched = Watched(("http://127.0.0.1:1",), 0.1, command)
    with pytest.raises(ClusterError, match=words):
        await watched.observer.start()
    await watched.observer.stop()


PARENT = """
import asyncio
from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.observer.client import Observer, ObserverOptions
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.cluster.polling_mode import MonitoringIntervals

async def main():
    stamp = SharedWriteTimes()
    pace = MonitoringIntervals(1, 1, 0)
    options = ObserverOptions(("http://127.0.0.1:1",), "key", pace)
    observer = Observer(options, HistoryRecorder(), stamp, id, on_trouble=id)
    await observer.start()
    print(observer.pid, flush=True)
    await asyncio.sleep(60)

asyncio.run(main())
"""


@pytest.mark.heavy
def test_it_ends_when_the_program_is_killed():
    with subprocess.Popen([sys.executable, "-c", PARENT], stdout=subprocess.PIPE, text=True) as program:
        assert program.stdout is not None
        child = psutil.Process(int(program.stdout.readline()))
        program.kill()
    gone, _ = psutil.wait_procs([child], timeout=DEADLINE_S)
    assert gone == [child]


def test_shared_write_times_are_visible_to_both_sides():
    stamp = SharedWriteTimes()
    other = SharedWriteTimes(os.dup(stamp.descriptor))
    assert (other.last_started_at, other.last_acknowledged_at, other.acknowledged_start) == (0.0, 0.0, 0.0)
    stamp.set_started(1234.5)
    stamp.set_acknowledged(3.5, 2.5)
    assert (other.last_started_at, other.last_acknowledged_at, other.acknowledged_start) == (1234.5, 3.5, 2.5)
