"""The TUI's client of the renderer process: requests graphs without blocking, on a running asyncio loop."""

import asyncio
import time
from collections.abc import Callable
from dataclasses import dataclass, field

import msgspec

from confman_tui.core.child_process.pipes import MessagePipe
from confman_tui.core.child_process.start import ChildProcess, start
from confman_tui.tui.charts.rendering.spec import DrawGraph, GraphDrawn, GraphNotDrawn, GraphSpec, Rows

RENDERER_MODULE = "confman_tui.tui.charts.rendering.renderer"

OnDrawn = Callable[[Rows], None]

MIN_RESTART_GAP_S = 3.0
RESPONSE_TIMEOUT_S = 30.0
"""A renderer that is silent for this long is replaced. Its start alone can take 10 s on a busy machine."""


@dataclass(slots=True)
class _DrawRequest:
    key: str
    """Identifies the widget that requested the graph."""
    spec: GraphSpec
    on_drawn: OnDrawn
    crash_count: int = 0


@dataclass(slots=True)
class _RendererProcess:
    process: ChildProcess
    pipe: MessagePipe


@dataclass(slots=True)
class _DrawnGraphBatch:
    """Drawn graphs that are buffered until all of them have arrived."""

    on_delivered: Callable[[], None]
    timer: asyncio.TimerHandle
    drawn: list[tuple[_DrawRequest, Rows]] = field(default_factory=list)


class ChartRenderer:
    """Draws graphs in a child process, one at a time per widget. A widget's new request replaces its queued request."""

    def __init__(
        self,
        on_notice: Callable[[str], None] = lambda text: None,
        command: list[str] | None = None,
        restart_gap_s: float = MIN_RESTART_GAP_S,
    ) -> None:
        """Set up the client. ``on_notice`` gets a sentence when the renderer is restarted or can't run."""
        self._on_notice = on_notice
        self._command = command
        self._restart_gap_s = restart_gap_s
        self._child: _RendererProcess | None = None
        self._loop: asyncio.AbstractEventLoop | None = None
        self._last_id = 0
        self._in_flight_by_id: dict[int, _DrawRequest] = {}
        self._waiting: dict[str, _DrawRequest] = {}
        self._last_start = -1e9
        self._restart_timer: asyncio.TimerHandle | None = None
        self._watchdog: asyncio.TimerHandle | None = None
        self._batch: _DrawnGraphBatch | None = None
        self._closed = False
        self._consecutive_crashes = 0

    @property
    def pid(self) -> int | None:
        return None if self._child is None else self._child.process.pid

    @property
    def idle(self) -> bool:
        """Whether no graph is being drawn or waiting to be drawn."""
        return not self._in_flight_by_id and not self._waiting

    def request(self, key: str, spec: GraphSpec, on_drawn: OnDrawn, *, crash_count: int = 0) -> None:
        """Request a graph for the widget ``key``; ``on_drawn`` gets the rows later, on this loop. ``crash_count`` is
        the number of renderer processes that have already died while drawing this graph."""
        if self._closed:
            return
        request = self._waiting[key] = _DrawRequest(key, spec, on_drawn, crash_count)
        if any(sent.key == key for sent in self._in_flight_by_id.values()):
            return
        if self._child is None:
            self._spawn_after_backoff()
        if self._child is not None:
            del self._waiting[key]
            self._last_id += 1
            self._in_flight_by_id[self._last_id] = request
            self._child.pipe.send(DrawGraph(self._last_id, msgspec.Raw(msgspec.json.encode(spec))))
            self._reset_watchdog()

    def _send_waiting_requests(self) -> None:
        for waiting in list(self._waiting.values()):
            self.request(waiting.key, waiting.spec, waiting.on_drawn, crash_count=waiting.crash_count)

    def deliver_together(self, on_delivered: Callable[[], None], within_s: float) -> None:
        """Deliver pending graphs at once, when the last arrives or after ``within_s``; then call ``on_delivered``."""
        self._deliver_batch()
        if self._closed or self.idle:
            on_delivered()
            return
        timer = asyncio.get_running_loop().call_later(within_s, self._deliver_batch)
        self._batch = _DrawnGraphBatch(on_delivered, timer)

    def _deliver_batch(self) -> None:
        if (batch := self._pop_batch_and_cancel_timer()) is not None:
            for request, rows in batch.drawn:
                request.on_drawn(rows)
            batch.on_delivered()

    def _pop_batch_and_cancel_timer(self) -> _DrawnGraphBatch | None:
        batch = self._batch
        self._batch = None
        if batch is not None:
            batch.timer.cancel()
        return batch

    def cancel(self, key: str) -> None:
        self._waiting.pop(key, None)
        drawn = [request for request, _rows in self._batch.drawn] if self._batch is not None else []
        for request in (*drawn, *self._in_flight_by_id.values()):
            if request.key == key:
                request.on_drawn = lambda rows: None

    def start(self) -> None:
        """Start the child now, so that the first graph does not have to wait for it. Needs a running loop."""
        if not self._closed and self._child is None:
            self._spawn()

    def close(self) -> None:
        """Terminate the child without a grace period, and ignore further requests. May be called again."""
        self._closed = True
        self._pop_batch_and_cancel_timer()
        for timer in (self._restart_timer, self._watchdog):
            if timer is not None:
                timer.cancel()
        self._waiting.clear()
        self._in_flight_by_id.clear()
        self._terminate_child()

    def _spawn_after_backoff(self) -> None:
        # A renderer that keeps dying is only retried now and then.
        restart_gap_s = self._restart_gap_s * 2 ** min(self._consecutive_crashes, 4)
        left = self._last_start + restart_gap_s - time.monotonic()
        if left <= 0:
            self._spawn()
        elif self._restart_timer is None and self._loop is not None:
            self._restart_timer = self._loop.call_later(left, self._respawn_and_resend)

    def _respawn_and_resend(self) -> None:
        self._restart_timer = None
        self.start()
        self._send_waiting_requests()

    def _spawn(self) -> None:
        loop = self._loop = asyncio.get_running_loop()
        self._last_start = time.monotonic()
        try:
            process = start(RENDERER_MODULE, command=self._command)
        except OSError as error:
            self._consecutive_crashes += 1
            self._on_notice(f"the graph renderer can't be started: {error.strerror or error}")
            return
        pipe = process.message_pipe(loop, GraphDrawn | GraphNotDrawn, self._on_response, self._on_child_lost)
        self._child = _RendererProcess(process, pipe)

    def _on_response(self, message: GraphDrawn | GraphNotDrawn) -> None:
        request = self._in_flight_by_id.pop(message.id, None)
        if request is None:
            return
        self._reset_watchdog()
        self._consecutive_crashes = 0
        if isinstance(message, GraphNotDrawn):
            self._on_notice(f"a graph could not be drawn: {message.error}")
        elif self._batch is not None:
            self._batch.drawn.append((request, message.rows))
        else:
            request.on_drawn(message.rows)
        self._send_waiting_requests()
        if self.idle:
            self._deliver_batch()

    def _reset_watchdog(self) -> None:
        if self._watchdog is not None:
            self._watchdog.cancel()
            self._watchdog = None
        if self._in_flight_by_id and self._loop is not None:
            self._watchdog = self._loop.call_later(RESPONSE_TIMEOUT_S, self._on_child_lost)

    def _on_child_lost(self) -> None:
        """Resend the requests in progress to a new renderer process, except those during which two renderers died."""
        self._terminate_child()
        for request in self._in_flight_by_id.values():
            request.crash_count += 1
            if request.crash_count < 2:
                self._waiting.setdefault(request.key, request)
        self._in_flight_by_id.clear()
        if self._closed:
            return
        self._consecutive_crashes += 1
        if self._consecutive_crashes == 1:
            self._on_notice("graph renderer restarted")
        elif self._consecutive_crashes == 3:
            self._on_notice("no graphs: their renderer ended three times without drawing one")
        self._send_waiting_requests()

    def _terminate_child(self) -> None:
        child = self._child
        self._child = None
        if child is not None:
            child.pipe.close()
            # without a grace period: it has nothing to save, and the TUI must not wait
            child.process.end(0.0)
