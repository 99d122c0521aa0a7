"""Strangers at the master's port, and workers that were invited and send what none sends: real sockets, real runs."""

import socket
import threading
from collections.abc import Callable
from contextlib import ExitStack, contextmanager, suppress

import msgspec
import psutil
import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.clock import now
from confman_tui.history import operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.engine import Engine
from confman_tui.load.workers.plan import WorkerPlan
from confman_tui.load.workers.protocol.gate import ENDLESS_MESSAGE_TEXT
from confman_tui.load.workers.protocol.messages import MessageKind, Pulse, RunBroken, TroubleSeen, WorkerDrained
from confman_tui.measurement.sample import SecondSample
from tests.support.fake_worker import (
    FakeWorker,
    connected,
    locusts,
    ours,
    second_counted,
    stats,
    stats_entry,
)
from tests.support.load_runs import NAMESPACES, Book, plan, replace, wait_until
from tests.support.waiting import DEADLINE_S

TOKEN = "ffeeddccbbaa99887766554433221100"
OTHER_TOKEN = "00ffeeddccbbaa998877665544332211"
MB = 1 << 20


@pytest.fixture(scope="module", autouse=True)
def state(tmp_path_factory):
    """The logs of these tests' workers go to a folder of their own."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_STATE_HOME", str(tmp_path_factory.mktemp("state")))
        yield


class Port:
    """An engine with one local worker and places for others, and what it said of them."""

    def __init__(self):
        self.troubles: list[str] = []
        self.engine = Engine()
        self.engine.on_trouble = self.troubles.append
        self.engine.start()
        self.port = 0

    @contextmanager
    def joined(self, count):
        """Join ``count`` workers with the token, besides the local one."""
        the_plan = WorkerPlan(1, count, token=TOKEN)
        addresses: list[str] = []
        waiting = self.engine.wait_for_workers(the_plan, on_wait=lambda waited: addresses.append(waited.address))
        wait_until(lambda: bool(addresses) or waiting.done())
        address = addresses[-1] if addresses else waiting.result(DEADLINE_S)
        self.port = int(address.rpartition(":")[2])
        with ExitStack() as stack:
            fakes = [FakeWorker(self.port, f"fake-{number}", TOKEN) for number in range(count)]
            for fake in fakes:
                stack.callback(fake.close)
            waiting.result(DEADLINE_S)
            self.troubles.clear()
            yield fakes
        # the next test's must not be taken for those of this one, nor wait because of them
        wait_until(lambda: self.engine._master is None or self.engine._master.remote_worker_count == 0)


@pytest.fixture(scope="module")
def kept(state):
    made = Port()
    yield made
    assert made.engine.close(DEADLINE_S)


@pytest.fixture
def port(kept):
    yield kept
    kept.engine.stop_run()
    wait_until(lambda: not kept.engine.health().running)


def shown_plainly(sentences):
    return all(sentence.isprintable() and not sentence.startswith("=") for sentence in sentences)


def greeting(version, mechanism):
    """What a peer of an older ZMTP, or without encryption, begins with (rfc.zeromq.org/spec/23)."""
    return b"\xff" + bytes(8) + b"\x7f" + bytes([version, 0]) + mechanism.ljust(20, b"\0") + bytes(32)


@pytest.mark.heavy
def test_a_worker_without_the_token_is_refused_reported_once_and_disturbs_nobody(port, server):
    with port.joined(0):
        port.engine.set_targets(server.url, (server.url,))
        future = port.engine.run(replace(plan(seconds=1.0), workers=1), on_sample=lambda sample: None)
        memory = psutil.Process().memory_info().rss
        with ExitStack() as stack:
            for name, token in (("plain", None), ("wrong", OTHER_TOKEN)):
                context, peer = connected(port.port, name, token)
                stack.callback(context.term)
                stack.callback(peer.close, 0)
                for kind in ("quit", "stats", "client_ready", *MessageKind):
                    peer.send(locusts(kind, {"version": "1"}))
            old = b"\x01\0" + b"\x08\0" + locusts("quit")
            unencrypted = [greeting(version, kind) for version, kind in ((1, b""), (3, b"NULL"), (3, b"CURVE"))]
            for opening in (b"GET / HTTP/1.1\r\n\r\n", old, *unencrypted):
                for _flood in range(8):
                    raw = stack.enter_context(socket.create_connection(("127.0.0.1", port.port)))
                    with suppress(BrokenPipeError, ConnectionResetError):
                        raw.sendall(opening + b"\x04\x26\x05HELLO" + bytes(200_000))
            outcome = future.result(DEADLINE_S)
        assert outcome.invalid == ""
        assert outcome.requests == server.control()["put"] > 0
        assert len(port.troubles) == 1
        assert "without the workers' token was refused" in port.troubles[0]
        assert TOKEN not in port.troubles[0]
        assert psutil.Process().memory_info().rss - memory < 64 * MB


def write(fake, url, **changes):
    """A write that this worker was asked for, with changes."""
    assert fake.prepared is not None
    at = now()
    fields: dict[str, object] = {
        "namespace": NAMESPACES[0],
        "key": f"key-{fake.prepared.share.token}0000001",
        "digest": 1,
        "started": at,
        "ended": at,
        "node": url,
        "outcome": WriteOutcome.ACKNOWLEDGED,
        "intended": None,
    }
    ended = [operation.Kind.PUT, *(fields | changes).values()]
    return ours({"type": "WritesReported", "run": fake.prepared.run, "started": [], "ended": [ended]})


Bad = Callable[[FakeWorker, int, str], bytes]
FAILURE = ("put", Cause.RESET, "x")
BAD: dict[str, Bad] = {
    "two thousand million failures": lambda fake, run, url: ours(second_counted(run, failures={FAILURE: 2 * 10**9})),
    "a million failures of no node": lambda fake, run, url: ours(second_counted(run, failures={FAILURE: 999_999})),
    "many users": lambda fake, run, url: ours({"type": "Pulse", "run": run, "users": "many", "in_flight": 0}),
    "no number": lambda fake, run, url: ours(Pulse(run, 1, 1, float("nan"))),
    "a second of next year": lambda fake, run, url: ours(second_counted(run, number=30_000_000)),
    "a second of last year": lambda fake, run, url: ours(second_counted(run, start=now() - 3e7)),
    "half a mark": lambda fake, run, url: ours(second_counted(run, read_marks=[1, 2, 3])),
    "a formula for a node": lambda fake, run, url: ours(second_counted(run, by_node={"=1+1": {"get": [{5: 1}, 0]}})),
    "an escape for a member": lambda fake, run, url: ours(second_counted(run, by_member={"\x1b[2J": {}})),
    "a response to no request": lambda fake, run, url: ours(
        second_counted(run, by_member={"n1": {"get": [{5: 9}, 0]}})
    ),
    "another's CPU": lambda fake, run, url: ours(second_counted(run, worker_cpu={"worker-1": 0.1})),
    "a formula for a key": lambda fake, run, url: write(fake, url, key="=1+1"),
    "another's key": lambda fake, run, url: write(fake, url, key="key-000000000001"),
    "bytes": lambda fake, run, url: b"\xc1\x1b[2J",
    "brackets": lambda fake, run, url: b"\x91" * 500_000,
    "a list of ever": lambda fake, run, url: b"\x93\xa5stats\xdd\xff\xff\xff\xff",
    "a row of another name": lambda fake, run, url: stats(stats_entry(name="=1+1")),
    "times of no Locust": lambda fake, run, url: stats(response_times={1_234_567: 1}),
    "users that end": lambda fake, run, url: locusts("client_stopped"),
    "a file, please": lambda fake, run, url: locusts("locustfile", {"version": "2"}),
    "a defect": lambda fake, run, url: ours(RunBroken(run, "\x1b[2J boo")),
}
"""By what it is."""


def assert_each_is_reported_once(fakes, troubles):
    for fake, name in zip(fakes, [*BAD, "a flood"], strict=True):
        (said,) = [text for text in troubles if f"{fake.name} " in text or f"{fake.name}: " in text]
        assert (f"{fake.name}: " if name == "a defect" else "was dropped") in said, name
        assert "the run continues with" in said, name


@pytest.mark.heavy
def test_a_worker_that_sends_invalid_messages_is_dropped_alone(port, server, monkeypatch):
    # neither being late nor flooding may depend on how fast this machine is
    monkeypatch.setattr("confman_tui.load.workers.master_side.master.WORKER_LATE_AFTER_S", DEADLINE_S)
    monkeypatch.setattr("confman_tui.load.workers.master_side.worker_record._MAX_MESSAGES_PER_S", 60)
    monkeypatch.setattr("locust.runners.HEARTBEAT_LIVENESS", DEADLINE_S)  # heartbeats wait behind the flood
    monkeypatch.setattr("confman_tui.load.workers.master_side.intake._MAX_REPORTED_WORKERS", len(BAD) + 1)
    with port.joined(len(BAD) + 1) as fakes:
        port.engine.set_targets(server.url, (server.url,))
        samples: list[SecondSample] = []
        book = Book()
        # one user each, so that the local worker has one too
        the_plan = replace(plan(users=len(BAD) + 2, seconds=None, wait_s=(0.001, 0.002)), workers=len(BAD) + 2)
        memory = psutil.Process().memory_info().rss
        future = port.engine.run(the_plan, on_sample=samples.append, history=book)
        wait_until(lambda: all(fake.began for fake in fakes))
        for fake, bad in zip(fakes, BAD.values(), strict=False):
            assert fake.prepared is not None
            fake.send(bad(fake, fake.prepared.run, server.url))
        flooder = fakes[-1]
        assert flooder.prepared is not None
        flooder.send(*[ours(TroubleSeen(flooder.prepared.run, "x" * 200))] * 12_000)
        for fake in fakes[:-1]:
            fake.wait_received("quit")
        # the flooding worker may lose its connection before it receives anything
        wait_until(lambda: any(flooder.name in one for one in port.troubles) and bool(book.ends))
        port.engine.stop_run()
        outcome = future.result(DEADLINE_S)
        assert psutil.Process().memory_info().rss - memory < 64 * MB
        assert outcome.requests == len(book.ends) == server.control()["put"] > 0
        assert outcome.failures == 0
        assert outcome.per_node == {server.url: outcome.requests}
        assert all(sample.worker_cpu.keys() <= {"worker-1", "worker-2"} for sample in samples)
        assert_each_is_reported_once(fakes, port.troubles)
        assert shown_plainly([*port.troubles, outcome.invalid])
        assert len(port.troubles) == len(fakes)


@contextmanager
def highest_memory():
    """The most that this process took while inside, in bytes more than before; to be read afterwards."""
    process = psutil.Process()
    before = process.memory_info().rss
    highest = [0]
    ended = threading.Event()

    def look():
        while not ended.wait(0.002):
            highest[0] = max(highest[0], process.memory_info().rss - before)

    thread = threading.Thread(target=look, daemon=True)
    thread.start()
    try:
        yield highest
    finally:
        ended.set()
        thread.join()


@pytest.mark.heavy
def test_a_message_of_endless_parts_costs_its_sender_the_place_and_the_master_no_memory(port, server):
    with port.joined(1) as (fake,):
        port.engine.set_targets(server.url, (server.url,))
        the_plan = replace(plan(users=2, seconds=2.0, wait_s=(0.001, 0.002)), workers=2)
        book = Book()
        future = port.engine.run(the_plan, on_sample=lambda sample: None, history=book)
        wait_until(lambda: fake.began)
        with highest_memory() as highest:
            # 500 MB, of which the sender, in this process too, has one copy
            fake.send_parts([bytes(MB // 2)] * 1_000)
            outcome = future.result(DEADLINE_S)
        assert highest[0] < 64 * MB
        assert outcome.requests == len(book.ends) == server.control()["put"] > 0
        assert outcome.failures == 0
        (said,) = [one for one in port.troubles if "was dropped" in one]
        assert said.startswith(f"fake-0 sent an invalid message ({ENDLESS_MESSAGE_TEXT})")
        assert "the run continues with" in said


@pytest.mark.heavy
def test_a_worker_whose_report_contradicts_its_requests_makes_the_metrics_invalid(port, server):
    with port.joined(1) as (fake,):
        port.engine.set_targets(server.url, (server.url,))
        future = port.engine.run(replace(plan(users=2, seconds=0.5), workers=2), on_sample=lambda sample: None)
        wait_until(lambda: fake.began)
        assert fake.prepared is not None
        fake.send(ours(WorkerDrained(fake.prepared.run, now(), 5, 5)))
        outcome = future.result(DEADLINE_S)
        assert "fake-0 says that it sent 5 requests and reported 5 to Locust; 0 and 0 came in" in outcome.invalid
        assert outcome.requests == server.control()["put"] > 0


@pytest.mark.heavy
def test_an_uninvited_worker_gets_no_share(port, server):
    """One more with the token than there are places, one with a made-up ticket, and one of another version."""
    with port.joined(1) as (fake,), ExitStack() as stack:
        hello: dict[str, object] = {"version": "9.9.9\x1b[2J", "protocol": 1, "name": "=1+1"}
        late = FakeWorker(port.port, "late", TOKEN)
        stack.callback(late.close)
        other = FakeWorker(port.port, "other", TOKEN, hello=hello)
        stack.callback(other.close)
        late.wait_received(MessageKind.WAIT)
        other.wait_received(MessageKind.REFUSED)
        port.engine.set_targets(server.url, (server.url,))
        outcome = port.engine.run(replace(plan(users=2, seconds=0.3), workers=2), on_sample=lambda sample: None).result(
            DEADLINE_S
        )
        assert outcome.requests == server.control()["put"] > 0
        assert outcome.invalid == "", "that somebody was refused is no matter of the run"
        assert fake.prepared is not None
        assert late.prepared is None
        assert other.prepared is None
        assert ["was refused" in one for one in port.troubles] == [True]
        assert shown_plainly(port.troubles)


# -- fuzz

plain_values = st.one_of(
    st.none(),
    st.booleans(),
    st.integers(-(2**63), 2**64 - 1),
    st.floats(),
    st.text(max_size=20),
    st.binary(max_size=20),
    st.just("=1+1"),
    st.just("\x1b[2J"),
)
values = st.recursive(
    plain_values,
    lambda inner: (
        st.lists(inner, max_size=4) | st.dictionaries(st.text(max_size=8) | st.integers(0, 9), inner, max_size=4)
    ),
    max_leaves=8,
)
Mutation = tuple[int, int, int, object]
mutations: st.SearchStrategy[Mutation] = st.tuples(st.integers(0, 6), st.integers(0, 30), st.integers(0, 30), values)


def mutated(mutation, fake, url):
    """A valid message of the worker's with one field of it, or of what it holds, replaced; or plain bytes."""
    assert fake.prepared is not None
    which, field, inner, value = mutation
    run = fake.prepared.run
    node = {url: [{5: 1}, {7: 2}, 0, 0]}
    valid: list[dict[str, object]] = [
        second_counted(run, by_node=node, worker_cpu={fake.name: 0.5}, read_marks=[0, 50, 1, 0]),
        {"type": "WritesReported", "run": run, "started": [now()], "ended": []},
        {"type": "Pulse", "run": run, "users": 1, "in_flight": 1, "oldest_s": 0.1},
        {"type": "Drained", "run": run, "ended": now(), "requests": 0, "reported": 0},
        {"type": "ClockRequest", "at": 1.0},
    ]
    if which < len(valid):
        message = dict(valid[which])
        names = list(message)
        name = names[field % len(names)]
        held = message[name]
        if isinstance(held, dict) and held:
            inside = list(held)
            message[name] = held | {inside[inner % len(inside)]: value}
        else:
            message[name] = value
        return ours(message)
    kinds = ("stats", "heartbeat", "spawning_complete", "exception", "logs", "quit", *MessageKind)
    if which == len(valid):
        return locusts(kinds[field % len(kinds)], value)
    return msgspec.msgpack.encode(value) + bytes([field])


def fuzz(port, server, drawn):
    with port.joined(len(drawn)) as fakes:
        port.engine.set_targets(server.url, (server.url,))
        server.control(clear=True)
        the_plan = replace(
            plan(users=len(drawn) + 1, seconds=DEADLINE_S, wait_s=(0.001, 0.002)), workers=len(drawn) + 1
        )
        book = Book()
        memory = psutil.Process().memory_info().rss
        future = port.engine.run(the_plan, on_sample=lambda sample: None, history=book)
        wait_until(lambda: all(fake.began for fake in fakes))
        for fake, mutation in zip(fakes, drawn, strict=True):
            data = mutated(mutation, fake, server.url)
            fake.send(data, data)
        so_far = server.control()["put"]
        wait_until(lambda: server.control()["put"] >= so_far + 100)
        port.engine.stop_run()
        outcome = future.result(DEADLINE_S)
        assert psutil.Process().memory_info().rss - memory < 64 * MB
        # the local worker's are all there; a fake's second, where it is a possible one, holds five at most
        put = server.control()["put"]
        assert len(book.ends) == put > 0
        assert put <= outcome.requests <= put + 5 * len(drawn)
        assert shown_plainly([*port.troubles, outcome.invalid])


def batches(count):
    return st.lists(mutations, min_size=count, max_size=count)


COMMON = settings(deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture, HealthCheck.too_slow])


@pytest.mark.heavy
@settings(COMMON, max_examples=4)
@given(batches(25))
def test_no_message_of_a_worker_ends_the_run_of_the_others(port, server, drawn):
    fuzz(port, server, drawn)
