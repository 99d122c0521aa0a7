"""Waits for the load workers to join, with progress events and a way to stop."""

import asyncio
from functools import partial
from typing import Any

from confman_tui.clients.addresses import is_loopback
from confman_tui.core.clock import Clock
from confman_tui.core.event_loop import start_task, threadsafe
from confman_tui.core.text.numbers import counted
from confman_tui.load.engine import Engine
from confman_tui.load.workers.plan import WaitProgress, WorkerPlan
from confman_tui.session.events import Level, NoticeGiven, Phase, PhaseChanged, ProgressMade, Sink
from confman_tui.settings import Settings, worker_token

PROGRESS_INTERVAL_S = 0.5


def worker_plan(settings: Settings) -> WorkerPlan:
    return WorkerPlan(
        settings.workers,
        settings.expect_workers,
        settings.master_bind,
        settings.wait_s,
        settings.worker_token or worker_token.default_token(),
    )


def join_command_text(plan: WorkerPlan, address: str) -> str:
    """Return the command by which workers join. A token that the user set is left out, to keep it out of CI logs."""
    command = f"confman-tui worker --master {address}"
    if plan.token == worker_token.default_token():
        return f"workers join: {worker_token.TOKEN_VARIABLE}={plan.token} {command}"
    return f"workers join: {command} (with {worker_token.TOKEN_VARIABLE} as it is set here)"


def public_bind_warning(plan: WorkerPlan) -> str:
    """Return a warning if other machines can reach the workers' port; empty for loopback."""
    host, _port = plan.bind
    if is_loopback(f"http://[{host}]:1" if ":" in host else f"http://{host}:1"):
        return ""
    return (
        f"the workers' port is open to others at {host}: traffic is encrypted and joining requires the token, but "
        "restrict it to the workers' machines if you can"
    )


class WorkerWaiter:
    """Waits for the load workers to join, before the first run and again after a worker was lost."""

    def __init__(self, engine: Engine, emit: Sink, clock: Clock) -> None:
        self._engine = engine
        self._emit = emit
        self._clock = clock
        self._announced_address = ""
        self._reported_at: float | None = None

    async def wait_for_workers(self, plan: WorkerPlan, stop: asyncio.Event) -> None:
        """Wait for all workers. Raises WorkerError if one can't start, too few join, or ``stop`` is set."""
        if not plan.size:
            return
        self._reported_at = None
        on_wait = threadsafe(partial(self._report_progress, plan=plan))
        waited_for: asyncio.Future[Any] = asyncio.wrap_future(self._engine.wait_for_workers(plan, on_wait=on_wait))
        stopped: asyncio.Future[Any] = start_task(stop.wait(), name="stop of the wait for workers")
        try:
            await asyncio.wait({waited_for, stopped}, return_when=asyncio.FIRST_COMPLETED)
            if not waited_for.done():
                self._engine.stop_run()
            await waited_for
        finally:
            stopped.cancel()

    def _report_progress(self, progress: WaitProgress, plan: WorkerPlan) -> None:
        at = self._clock()
        if self._reported_at is None:
            self._emit(PhaseChanged(Phase.GATHERING, at, counted(progress.expected, "worker", grouped=False)))
            self._reported_at = at - PROGRESS_INTERVAL_S
        if plan.remote and progress.address != self._announced_address:
            self._announced_address = progress.address
            if warning := public_bind_warning(plan):
                self._emit(NoticeGiven(Level.WARNING, warning, at))
            self._emit(NoticeGiven(Level.INFO, join_command_text(plan, progress.address), at))
        if at - self._reported_at >= PROGRESS_INTERVAL_S:
            self._reported_at = at
            self._emit(ProgressMade(Phase.GATHERING, progress.joined, progress.expected, 0.0, progress.left_s))
