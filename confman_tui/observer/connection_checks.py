"""Checks that each node serves a new client. The polls can't show that: their connections stay open after the node's
certificate has expired, or its open files have run out."""

import asyncio
import socket
import ssl
from collections import defaultdict
from dataclasses import replace
from math import ceil
from typing import Final, NamedTuple

import httpx
import msgspec

from confman_tui.clients.exchange import transport_for
from confman_tui.clients.http_failures import classify
from confman_tui.clients.poll_kind import ConnectionCheck, PollKind
from confman_tui.clients.tls import why_files_unusable
from confman_tui.cluster.polling import MAX_HANDSHAKE_ROUND_TRIPS, Poller
from confman_tui.cluster.states import Poll
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.core.secret import hide_in_own_text
from confman_tui.core.supervision import report_if_bug
from confman_tui.core.text.untrusted import printable_line

INTERVAL_S: Final = 5.0
RETRY_INTERVAL_S: Final = 2.0
"""The time between attempts while they fail. A node that shuts down stops listening a moment before its polls fail."""
MIN_TIMEOUT_S: Final = 2.0
UNCHECKED_AFTER_S: Final = 10.0
"""For how long a problem of this machine may prevent the check before that is reported."""
_TIMEOUT_SLICE_S: Final = 0.1


class _Attempt(NamedTuple):
    """How one new connection ended; both texts are empty if the node served it."""

    error: str = ""
    """Why the node did not serve the connection."""
    own_problem: str = ""
    """What on this machine made the attempt meaningless."""


class _NodeAttempts(msgspec.Struct):
    started_at: float | None = None
    """When the latest attempt began; at first, the time of the poll that showed that the node can be connected to."""
    task: asyncio.Task[_Attempt] | None = None
    ended: tuple[float, _Attempt] | None = None
    """A finished attempt, with the time of the poll that found it finished. It counts once another poll succeeds."""
    failures: int = 0
    own_problem_since: float | None = None
    check: ConnectionCheck | None = None


class ConnectionChecker:
    """Sends a node's status request over a new connection every few seconds, and attaches the result to its polls.

    An attempt counts only if all polls around it succeeded. So a node that is down, paused or restarting is left to the
    polls, which then connect anew themselves."""

    def __init__(self, poller: Poller, protocol: str, tls: ssl.SSLContext, poll_timeout_s: float) -> None:
        self._poller = poller
        self._protocol = protocol
        self._tls = tls
        self._timeout_s = max(MIN_TIMEOUT_S, (1 + MAX_HANDSHAKE_ROUND_TRIPS) * poll_timeout_s)
        self._attempts: defaultdict[str, _NodeAttempts] = defaultdict(_NodeAttempts)
        self._tasks: set[asyncio.Task[_Attempt]] = set()

    def attach(self, poll: Poll) -> Poll:
        """Return the poll with what is known of new connections to its node, and start an attempt if one is due."""
        attempts = self._attempts[poll.node]
        is_balancer = poll.response is not None  # each of its polls has a new connection
        if poll.kind is not PollKind.ANSWER or is_balancer:
            if attempts.task is not None:
                attempts.task.cancel()
            del self._attempts[poll.node]
            return poll
        _collect_result(attempts, poll)
        if self._start_if_due(attempts, poll):
            return replace(poll, new_connections=attempts.check, requests=poll.requests + 1)
        return poll if attempts.check is None else replace(poll, new_connections=attempts.check)

    async def stop(self) -> None:
        await cancel_and_wait(tuple(self._tasks))

    def _start_if_due(self, attempts: _NodeAttempts, poll: Poll) -> bool:
        if attempts.started_at is None:
            attempts.started_at = poll.sent
        interval_s = RETRY_INTERVAL_S if attempts.failures else INTERVAL_S
        if attempts.task or attempts.ended or poll.sent - attempts.started_at < interval_s:
            return False
        attempts.started_at = poll.sent
        attempts.task = start_task(self._attempt(poll.node), name=f"new connection to {poll.node}")
        self._tasks.add(attempts.task)
        attempts.task.add_done_callback(self._tasks.discard)
        return True

    async def _attempt(self, node: str) -> _Attempt:
        unusable_files = why_files_unusable(self._tls) if node.startswith("https:") else ""
        sending = start_task(self._send(node))
        try:
            # In slices, so that a stall of this process uses up one slice and not the node's time.
            for _ in range(ceil(self._timeout_s / _TIMEOUT_SLICE_S)):
                await asyncio.wait([sending], timeout=_TIMEOUT_SLICE_S)
                if sending.done():
                    break
            attempt = sending.result() if sending.done() else _Attempt(f"no response in {self._timeout_s:g} s")
        finally:
            await cancel_and_wait([sending])
        return (
            _Attempt(own_problem=printable_line(unusable_files, 200, hide_in_own_text)) if unusable_files else attempt
        )

    async def _send(self, node: str) -> _Attempt:
        transport = transport_for(self._protocol, self._tls)
        try:
            response = await transport.handle_async_request(self._poller.status_request(node))
            # Some stores tell a node's role by an error status, and a rate limit hits the polls too.
            is_usual = self._poller.got_status_lately(node, response.status_code)
            return _Attempt("" if is_usual else _why_turned_away(response))
        except Exception as error:
            report_if_bug(error)
            kind, detail = classify(error)
            if kind is PollKind.NOT_SENT:
                return _Attempt(own_problem=detail)
            if own_problem := _why_no_socket():
                return _Attempt(own_problem=own_problem)
            return _Attempt(detail)
        finally:
            await transport.aclose()


def _collect_result(attempts: _NodeAttempts, poll: Poll) -> None:
    """Count the node's finished attempt, if it has one. ``poll`` is a successful poll of that node.

    - A failure waits for a successful poll that was sent after it. A node that shuts down refuses new connections a
      moment before its polls fail, and `ConnectionChecker.attach` then drops the attempt.
    - The first failure only puts the node in doubt, and the second in a row is an error. A success clears both.
    - An attempt that failed because of this machine, as when it has no file descriptors left, counts neither way.
    """
    if attempts.task is not None and attempts.task.done():
        attempts.ended = poll.answered, attempts.task.result()
        attempts.task = None
    if attempts.ended is None:
        return
    ended_at, attempt = attempts.ended
    if attempt.error and poll.sent < ended_at:
        return
    attempts.ended = None
    if attempt.own_problem:
        _record_own_problem(attempts, attempt.own_problem, poll.sent)
        return
    attempts.own_problem_since = None
    attempts.failures = attempts.failures + 1 if attempt.error else 0
    if attempts.failures > 1 and attempts.check is not None:
        attempts.check = ConnectionCheck(error=attempt.error, since=attempts.check.since)
    else:
        attempts.check = ConnectionCheck(in_doubt=True, since=attempts.started_at) if attempt.error else None


def _record_own_problem(attempts: _NodeAttempts, problem: str, at: float) -> None:
    """Note an attempt that showed nothing. An earlier failure of the node stands until a connection is served."""
    if attempts.own_problem_since is None:
        attempts.own_problem_since = at
    if at - attempts.own_problem_since >= UNCHECKED_AFTER_S:
        check = attempts.check or ConnectionCheck()
        attempts.check = replace(
            check, in_doubt=False, not_checked=problem, not_checked_since=attempts.own_problem_since
        )


def _why_turned_away(response: httpx.Response) -> str:
    """Return the reason if the response is that of a server at its limit of connections; else empty. What any other
    response means is left to the polls."""
    closes = response.headers.get("connection", "").lower() == "close"
    if not (closes and (response.status_code == 429 or response.status_code >= 500)):
        return ""
    body = b"".join(response.iter_raw())
    return printable_line(f"{response.status_code} {body[:1024].decode('utf-8', 'replace')}")


def _why_no_socket() -> str:
    """Return why this process can't open a socket; else empty. Without files, a host name just does not resolve."""
    try:
        socket.socket().close()
    except OSError as error:
        return classify(error)[1]
    return ""
