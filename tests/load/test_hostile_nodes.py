"""Nodes that mean harm: where the key goes, what counts as served, and how much and how long is read."""

import csv
import gzip
import json
import resource
from collections import Counter
from collections.abc import Callable
from pathlib import Path

import pytest

from confman_tui.clients.failure_causes import Cause
from confman_tui.history.operation import Kind
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.saturation import GeneratorBoundDetector
from confman_tui.settings.scenarios import Target
from confman_tui.workloads.data.seeded_values import seeded_value
from tests.support.hostile_servers import Asked, HostileServer, drip, endless, honest, http
from tests.support.load_runs import Book, plan, replace, run, run_until_written
from tests.support.waiting import DEADLINE_S

TIMEOUT_S = 0.4
SIZE = 1024
LARGE = "a body larger than any key with its value"


def writes(users=2):
    return replace(plan(users=users, seconds=0.06), request_timeout_s=TIMEOUT_S)


def reads(users=2, seeded_bytes=0):
    the_plan = plan(users=users, seconds=0.06, write_share=0.0, target=Target.ANY)
    return replace(the_plan, request_timeout_s=TIMEOUT_S, seeded_bytes=seeded_bytes)


def all_served(engine, the_plan, least):
    """Run it again until that many requests were made; none may fail."""
    made = 0
    while made < least:
        outcome = run(engine, the_plan)
        assert outcome.failures == 0
        made += outcome.requests


def only(outcome, cause):
    """Whether all of a run's requests failed for one cause."""
    return outcome.requests > 0 and outcome.failures_by_cause == {cause: outcome.requests}


def redirecting(status, location):
    def script(asked):
        to = location(asked)
        return [http(status, b"", *([] if to is None else [f"Location: {to}"]))]

    return script


# The key


@pytest.mark.parametrize("status", [301, 302, 303, 307, 308])
@pytest.mark.parametrize("the_plan", [writes(), reads()], ids=["writes", "reads"])
def test_no_redirect_takes_the_key_to_a_foreign_listener(engine, tmp_path, status, the_plan):
    book = Book()
    with HostileServer(honest) as foreign:
        to = redirecting(status, lambda asked: f"http://user:word@127.0.0.1:{foreign.port}{asked.path}?token=x")
        with HostileServer(to) as node:
            engine.set_targets(node.url, (node.url,))
            outcome = run(engine, replace(the_plan, csv_prefix=tmp_path / "run"), history=book)
        assert foreign.asked == []
        assert len(node.asked) == outcome.requests
        text = f"redirected away: {status} to {foreign.url}"
        assert only(outcome, Cause.REDIRECTED_AWAY)
        assert outcome.error_texts == {text: outcome.requests}
    assert book.outcomes() <= {WriteOutcome.UNKNOWN}
    with (tmp_path / "run_failures.csv").open(newline="") as lines:
        assert {row["Error"] for row in csv.DictReader(lines)} == {"redirected away"}


@pytest.mark.parametrize(
    ("location", "shown"),
    [
        (None, "no Location"),
        ("http://", "http://"),
        ("\x1b[2J//", "[2J//"),
        ("http:\\\\127.0.0.1/", "http:\\\\127.0.0.1/"),
        ("https://127.0.0.1:1/", "https://127.0.0.1:1"),
    ],
)
def test_a_redirect_to_nowhere_is_reported(engine, location, shown):
    with HostileServer(redirecting(307, lambda _: location)) as node:
        engine.set_targets(node.url, (node.url,))
        outcome = run(engine, writes())
    if location is not None and "\x1b" in location:
        assert only(outcome, Cause.OTHER), "such a header is no HTTP"
        return
    assert only(outcome, Cause.REDIRECTED_AWAY)
    assert list(outcome.error_texts) == [f"redirected away: 307 to {shown}"]


@pytest.mark.heavy
def test_distinct_redirect_targets_keep_error_texts_bounded(engine):
    names = iter(range(10**9))
    with HostileServer(redirecting(302, lambda _: f"http://host-{next(names)}/")) as node:
        engine.set_targets(node.url, (node.url,))
        outcome = run_until_written(engine, writes(users=10), 50)
    assert only(outcome, Cause.REDIRECTED_AWAY)
    assert len(outcome.error_texts) == 41
    assert outcome.error_texts["redirected away: further texts"] == outcome.requests - 40


# Following once


@pytest.mark.parametrize("status", [307, 308])
@pytest.mark.parametrize("form", ["{leader}{path}", '{leader}/a key/with "quotes" and blanks?x', "//{authority}{path}"])
def test_a_redirect_to_a_node_is_followed_with_all_that_was_sent(engine, status, form):
    book = Book()
    with HostileServer(honest) as leader:
        authority = leader.url.partition("//")[2]
        to = redirecting(status, lambda asked: form.format(leader=leader.url, authority=authority, path=asked.path))
        with HostileServer(to) as follower:
            engine.set_targets(follower.url, (follower.url, leader.url), (follower.url, leader.url))
            samples: list[SecondSample] = []
            outcome = run(engine, writes(), history=book, samples=samples)
        assert outcome.failures == 0
        assert outcome.redirected == outcome.requests == len(follower.asked) == len(leader.asked) > 0
        for first, second in zip(sorted(follower.asked, key=str), sorted(leader.asked, key=str), strict=True):
            assert (first.method, first.path, first.body) == (second.method, second.path, second.body)
            assert {**first.headers, "host": ""} == {**second.headers, "host": ""}
        assert {end[5] for end in book.ends} == {leader.url}, "booked where it was answered"
        assert outcome.per_node == {follower.url: outcome.requests}, "one request, sent there first"


@pytest.mark.parametrize("location", [None, "/elsewhere"], ids=["by name", "relative"])
def test_a_second_redirect_is_not_followed(engine, location):
    book = Book()

    def to_itself(asked):
        return location or f"{elected.url}{asked.path}"

    with HostileServer(redirecting(307, to_itself)) as elected:
        to_elected = redirecting(307, lambda asked: f"{elected.url}{asked.path}")
        with HostileServer(to_elected) as follower:
            engine.set_targets(follower.url, (follower.url,), (follower.url, elected.url))
            outcome = run(engine, writes(), history=book)
        assert only(outcome, Cause.REDIRECTED_AGAIN)
        assert outcome.redirected == outcome.requests == len(follower.asked) == len(elected.asked)
    assert outcome.error_texts == {"redirected again": outcome.requests}
    assert book.outcomes() == {WriteOutcome.UNKNOWN}


def test_an_incomplete_redirect_is_a_timeout(engine):
    head = b"HTTP/1.1 307 X\r\nLocation: /\r\nContent-Length: 1000\r\n\r\n"
    with HostileServer(lambda _: drip(head)) as node:
        engine.set_targets(node.url, (node.url,))
        assert only(run(engine, writes()), Cause.TIMEOUT)


# What was asked for


def _other(asked, **fields):
    return json.dumps({**json.loads(asked.entry()), **fields}).encode()


STRANGE: tuple[Callable[[Asked], bytes], ...] = (
    lambda _: b"",
    lambda _: b"<html>logged in</html>",
    lambda _: b"[]",
    lambda _: b"null",
    lambda _: b"[" * 5000,
    lambda _: b'{"status":"healthy"}',
    lambda asked: b"[" + asked.entry() + b"]",
    lambda asked: asked.entry()[:-1],
    lambda asked: _other(asked, namespace="another"),
    lambda asked: _other(asked, key="another"),
    lambda asked: _other(asked, key=None),
    lambda asked: _other(asked, value=7),
    lambda asked: asked.entry() + b"\x00",
)
"""Bodies that are not the entry asked for."""


@pytest.mark.parametrize("the_plan", [writes(len(STRANGE)), reads(len(STRANGE))], ids=["writes", "reads"])
def test_a_200_with_something_else_is_a_wrong_answer(engine, the_plan):
    book = Book()
    turns = iter(range(10**9))
    with HostileServer(lambda asked: [http(200, STRANGE[next(turns) % len(STRANGE)](asked))]) as node:
        engine.set_targets(node.url, (node.url,))
        outcome = run(engine, the_plan, history=book)
    assert outcome.requests >= len(STRANGE)
    assert only(outcome, Cause.WRONG_ANSWER)
    assert outcome.error_texts == {"wrong answer": outcome.requests}
    logged = {(operation.kind, operation.outcome) for operation in book.operations}
    of_reads = (Kind.OTHER_KEY_READ, WriteOutcome.ACKNOWLEDGED)
    assert logged == {(Kind.PUT, WriteOutcome.UNKNOWN) if the_plan.write_share else of_reads}


@pytest.mark.heavy
@pytest.mark.parametrize("size", [1, 12, SIZE])
def test_an_entry_is_accepted_in_any_formatting(engine, size):
    def script(asked):
        value = seeded_value(*asked.name, size)
        fields = json.loads(asked.entry(value))
        forms = (
            asked.entry(value),
            json.dumps(fields, indent=2).encode(),
            json.dumps(dict(reversed(fields.items()))).encode(),
            asked.entry(value).replace(b"a", b"\\u0061"),
        )
        return [http(200, forms[next(turns) % len(forms)])]

    turns = iter(range(10**9))
    with HostileServer(script) as node:
        engine.set_targets(node.url, (node.url,))
        for the_plan in (reads(seeded_bytes=size), writes()):
            all_served(engine, the_plan, 5)


@pytest.mark.parametrize(
    "change",
    [
        lambda value: value[:-1] + ("A" if value[-1] != "A" else "B"),
        lambda value: value[:-1],
        lambda value: value + "A",
        lambda _value: "",
        lambda _value: seeded_value("another", "key", SIZE),
    ],
    ids=["changed", "shorter", "longer", "empty", "another's"],
)
def test_a_seeded_value_that_was_not_written_is_a_wrong_answer(engine, change):
    with HostileServer(lambda asked: [http(200, asked.entry(change(seeded_value(*asked.name, SIZE))))]) as node:
        engine.set_targets(node.url, (node.url,))
        assert only(run(engine, reads(seeded_bytes=SIZE)), Cause.WRONG_ANSWER)


# Too much, too slowly

_OK = b"HTTP/1.1 200 OK\r\n"
_CHUNKED = _OK + b"Transfer-Encoding: chunked\r\n\r\n"
_CHUNK = b"4000\r\n" + b"x" * 0x4000 + b"\r\n"


@pytest.mark.parametrize(
    ("script", "text"),
    [
        (lambda _: endless(_OK + b"\r\n", b"x" * 16384), LARGE),
        (
            lambda _: endless(_OK + b"Content-Length: 99999999999\r\n\r\n", b"x" * 16384),
            LARGE,
        ),
        (lambda _: endless(_CHUNKED, _CHUNK), LARGE),
        (lambda _: endless(_CHUNKED + b"5;", b"extension" * 999), LARGE),
        (
            lambda _: endless(_CHUNKED + b"0\r\n", b"Trailer: xxxxxxxxxxxxxxxx\r\n" * 99),
            LARGE,
        ),
        (lambda _: endless(_OK, b"X-More: xxxxxxxxxxxxxxxxxxxxx\r\n" * 99), "more than 32 KB of headers"),
        (lambda _: endless(_OK + b"X-Long: ", b"x" * 4096), "more than 32 KB of headers"),
        (lambda _: endless(b"", b"HTTP/1.1 100 Continue\r\n\r\n" * 99), "more than 32 KB of headers"),
        (lambda _: endless(b"HTTP/1.1 302 X\r\n\r\n", b"x" * 16384), LARGE),
        (lambda _: endless(b"HTTP/1.1 500 X\r\n\r\n", b"x" * 16384), LARGE),
    ],
    ids=["body", "length", "chunks", "extension", "trailers", "headers", "header", "interim", "redirect", "error"],
)
def test_endless_answers_are_not_read_to_the_end(engine, script, text):
    with HostileServer(script) as node:
        engine.set_targets(node.url, (node.url,))
        outcome = run(engine, replace(writes(), request_timeout_s=5.0))
        assert only(outcome, Cause.TOO_LARGE)
        assert list(outcome.error_texts) == [f"too large: {text}"]
        # what the system's buffers held was sent, no more
        assert node.sent_bytes < outcome.requests * 8_000_000


@pytest.mark.heavy
@pytest.mark.parametrize("encoding", ["identity", "gzip", "gzip, gzip", "br"])
def test_compressed_answers_were_not_asked_for_and_are_not_decompressed(engine, encoding):
    bomb = gzip.compress(b"0" * 1_000_000)

    def script(asked):
        return [http(200, asked.entry() if encoding == "identity" else bomb, f"Content-Encoding: {encoding}")]

    with HostileServer(script) as node:
        engine.set_targets(node.url, (node.url,))
        outcome = run(engine, replace(writes(), request_timeout_s=DEADLINE_S))
        assert {asked.headers["accept-encoding"] for asked in node.asked} == {"identity"}
    assert outcome.requests > 0
    text = "wrong answer: compressed, which was not asked for"
    assert outcome.error_texts == ({} if encoding == "identity" else {text: outcome.requests})


@pytest.mark.parametrize("begin", [_OK, _OK + b"X: ", _OK + b"Content-Length: 9999\r\n\r\n", _CHUNKED + b"9999\r\n"])
def test_a_dripping_answer_is_a_timeout(engine, begin):
    with HostileServer(lambda _: drip(begin)) as node:
        engine.set_targets(node.url, (node.url,))
        outcome = run(engine, writes())
    assert only(outcome, Cause.TIMEOUT)


def test_a_slow_response_within_the_timeout_succeeds(engine):
    def script(asked):
        whole = http(200, asked.entry("x" * SIZE))
        return [part for at in range(0, len(whole), 400) for part in (whole[at : at + 400], 0.01)]

    with HostileServer(script) as node:
        engine.set_targets(node.url, (node.url,))
        all_served(engine, replace(reads(), request_timeout_s=30.0), 3)


# File descriptors


@pytest.mark.heavy
def test_running_out_of_file_descriptors_fails_requests_and_warns(engine):
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    samples: list[SecondSample] = []
    book = Book()
    the_plan = writes(users=80)
    with HostileServer(lambda _: [0.5, *honest(_)]) as node:
        engine.set_targets(node.url, (node.url,))
        with Path("/dev/null").open() as last:
            resource.setrlimit(resource.RLIMIT_NOFILE, (last.fileno() + 20, hard))
            try:
                outcome = run(engine, replace(the_plan, request_timeout_s=5.0), history=book, samples=samples)
            finally:
                resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    assert outcome.failures_by_cause[Cause.OUT_OF_FILES] > 0
    assert outcome.error_texts["out of file descriptors"] == outcome.failures_by_cause[Cause.OUT_OF_FILES]
    assert Counter(end[-1] for end in book.ends)[WriteOutcome.NOT_SENT] == outcome.failures_by_cause[Cause.OUT_OF_FILES]
    rule = GeneratorBoundDetector(the_plan)
    for sample in samples:
        rule.add(sample)
    assert rule.verdict is not None
    assert rule.verdict.reason.startswith("out of file descriptors: ")
    assert "ulimit -n" in rule.verdict.advice
