"""What an hour's run at 5,000 requests/s needs of memory, headless: peak resident memory against the bound of 150 MB.

    python -m tests.benchmarks.memory [--quick] [--seconds 3600] [--rate 5000] [--verify 300000] [reads mixed writes]

The hour takes minutes: no request is sent, but all that keeps something of a request is the program's
own and gets its due of each second: Locust's statistics and its CSV files, the recorder, the run's totals, the write
maker, the book of writes and its stream, polls of three nodes, the meter of elections, the generator's watch, the
timeline's file, the headless printer, the result and its JSON. Each kind of run has a process of its own. Reads only
(``reads``), 20 % writes (``mixed``) and ``writes``, which runs only when asked for, must all keep the bound.
The process that polls and probes is not in it: its size does not depend on the run's (some 40 MB).

Verification of all writes begins, and ends after as many as ``--verify`` says (it goes through them in slices, so that
further ones cost nothing). Its answers are made up: no machine here holds a cluster with millions of entries.
"""

import argparse
import asyncio
import contextlib
import json
import os
import random
import subprocess
import sys
import tempfile
from array import array
from collections.abc import AsyncGenerator, Callable
from concurrent.futures import Future
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NamedTuple, TextIO

import psutil

from confman_tui.checks.run_history import RunHistory
from confman_tui.history.log import RECORD, OperationLog
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.session.saving.run_result import build_result
from confman_tui.session.stops import Stops
from confman_tui.settings.workload import OperationKind, Workload
from confman_tui.storage.files.history_file import save_history
from tests.support.operations import put

BOUND_MB = 150
SHARES = {"reads": 0.0, "mixed": 0.2, "writes": 1.0}
NODES = tuple(f"http://127.0.0.1:{port}" for port in (6100, 6200, 6300))
NAMESPACES = tuple(f"bench-small-{number:03d}" for number in range(5))
POLLS_PER_S = 10
START = 1_795_449_600.0
FAILED_EVERY = 1000


def peak_mb() -> float:
    """Peak resident memory of this process, in MB; of this program alone, unlike `resource.getrusage`."""
    for line in Path("/proc/self/status").read_text(encoding="ascii").splitlines():
        if line.startswith("VmHWM:"):
            return int(line.split()[1]) * 1024 / 1e6
    raise SystemExit("this system does not give the peak of a process's memory")


def now_mb() -> float:
    """Resident memory of this process, in MB."""
    return float(psutil.Process().memory_info().rss) / 1e6


def silent() -> TextIO:
    """A stream that takes all and keeps nothing."""
    return Path(os.devnull).open("w", encoding="utf-8")


class Time:
    """The hour's time."""

    def __init__(self) -> None:
        self.now = START

    def __call__(self) -> float:
        return self.now


class FedEngine:
    """Stands where the engine stands, and makes requests up instead of sending them."""

    def __init__(self, clock: Time, seconds: int, rate: int) -> None:
        self._clock = clock
        self._seconds = seconds
        self._rate = rate
        self.each_second: Any = None
        self.task: Any = None
        self.block = ""
        """The value that all writes have."""

    def set_targets(self, *_):
        """Nothing is sent anywhere."""

    def run(self, plan: Any, *, on_sample: Any, history: Any) -> Future[Any]:
        """See `confman_tui.load.engine.Engine.run`."""
        future: Future[Any] = Future()
        self.task = asyncio.create_task(self._make_up(plan, on_sample, history, future))
        return future

    async def _make_up(self, plan: Any, on_sample: Any, history: Any, future: Future[Any]) -> None:
        try:
            future.set_result(await self._outcome(plan, on_sample, history))
        except BaseException as error:
            future.set_exception(error)

    def _record(self, plan: Any, history: Any) -> tuple[Any, ...]:
        """Everything that keeps something of a request, and the function that hands it one."""
        import locust.stats
        from locust.env import Environment
        from locust.event import Events

        from confman_tui.load import context
        from confman_tui.load.locust_support.locust_csv import CsvFiles
        from confman_tui.load.metrics.recorder import Recorder
        from confman_tui.load.metrics.totals import RunTotals
        from confman_tui.load.targets import TargetBoard

        begun = self._clock.now
        locust.stats.__dict__["time"] = SimpleNamespace(time=self._clock)
        environment: Any = Environment(events=Events())  # type: ignore[no-untyped-call]
        environment.create_local_runner()
        files = CsvFiles(environment, plan.csv_prefix)
        shared = context.RunContext(plan, TargetBoard(), history)
        self.block = json.loads(shared.writes.next().request.body)["value"]
        recorder, totals = Recorder(begun), RunTotals(begun, plan.warmup_s)
        environment.events.request.add_listener(recorder.on_request)
        return environment.events.request.fire, files, shared, recorder, totals

    async def _outcome(self, plan: Any, on_sample: Any, history: Any) -> Any:
        from dataclasses import replace

        from confman_tui.clients.failure_causes import Cause
        from confman_tui.load.transport import failures
        from confman_tui.measurement.plan import LOCUST_ROWS

        clock, begun = self._clock, self._clock.now
        fire, files, shared, recorder, totals = self._record(plan, history)
        chance = random.Random(7)
        latencies = array("d", (min(60_000.0, chance.lognormvariate(1.0, 0.7)) for _ in range(200_003)))
        step, number = 1.0 / self._rate, 0
        for second in range(self._seconds):
            for index in range(self._rate):
                at = clock.now = begun + second + index * step
                number += 1
                taken = latencies[number * 7919 % len(latencies)]
                node = NODES[number % 3]
                failure = None
                if number % FAILED_EVERY == 0:
                    failure = failures.RequestFailure(Cause.TIMEOUT, "timeout")
                is_write = chance.random() < plan.write_share
                if is_write:
                    write = shared.writes.next()
                    history.started(at - taken / 1000)
                    outcome = WriteOutcome.ACKNOWLEDGED if failure is None else WriteOutcome.UNKNOWN
                    history.ended(put(write.namespace, write.key, write.digest, at - taken / 1000, at, node, outcome))
                request_type, name = LOCUST_ROWS[OperationKind.PUT if is_write else OperationKind.GET]
                fire(
                    request_type=request_type,
                    name=name,
                    response_time=taken,
                    response_length=1100,
                    response=None,
                    context={},
                    exception=failure,
                    start_time=at,
                    url="",
                    node=node,
                )
                if index % (self._rate // 5) == 0:
                    self.each_second(at, False)
            clock.now = begun + second + 1
            bucket = recorder.close_second(clock.now, shared, users=plan.users, hub_lag_s=0.001)
            bucket.engine_cpu = 0.6
            self.each_second(clock.now, True)
            sample = totals.add(bucket)
            files.add_sample(sample)
            on_sample(sample)
            await asyncio.sleep(0)
        done = totals.outcome(clock.now, stopped_early=False)
        return replace(done, files=files.finish(), file_error=files.error)


class Entry(NamedTuple):
    """What a read gives."""

    key: str
    value: str


class MadeUp:
    """Answers every read of the verification as a cluster would that lost nothing: with the value that was sent."""

    def __init__(self, block: str, log: OperationLog) -> None:
        self._block = block
        self._log = log

    async def each_entry(self, node: str, namespace: str) -> AsyncGenerator[Entry]:
        """A namespace's entries."""
        for number, write in enumerate(self._log.writes(namespace)):
            if number % 100 == 0:
                await asyncio.sleep(0)
            yield Entry(write.key, self._block)

    async def get_entry(self, node: str, namespace: str, key: str, value_bytes: int) -> Entry | None:
        """One entry."""
        await asyncio.sleep(0)
        return Entry(key, self._block)


def run_plan(kind: str, seconds: int) -> Any:
    """The hour's plan."""
    from confman_tui.measurement.plan import RunPlan
    from confman_tui.settings.payload_kinds import PayloadKind
    from confman_tui.settings.scenarios import Target

    keys = tuple((namespace, f"key-{number:012x}") for namespace in NAMESPACES for number in range(20))
    return RunPlan(
        scenario=f"memory-{kind}",
        users=50,
        duration_s=float(seconds),
        target=Target.ANY,
        workload=Workload.put_get(SHARES[kind]),
        payload_bytes=1024,
        namespaces=NAMESPACES,
        keys=keys,
        api_key="key",
        payload_kind=PayloadKind.SAME,
    )


def watch_of(cluster: Any) -> Callable[[float, bool], None]:
    """What the session does with the monitor within a second (False) and at its end (True)."""
    from confman_tui.clients.poll_kind import PollKind
    from confman_tui.cluster.states import Poll
    from confman_tui.measurement.saturation import GeneratorSample

    def each_second(at: float, whole: bool) -> None:
        cluster.monitor.drain_writes()
        if not whole:
            return
        cpu = dict.fromkeys(NODES, 0.2)
        cluster.generator_monitor.latest = GeneratorSample(at, 1.0, 0.7, 0.8, 0.001, None, cpu)
        for poll in range(POLLS_PER_S):
            for node in NODES:
                sent = at - 1 + poll / POLLS_PER_S
                role = "leader" if node == NODES[0] else "follower"
                cluster.monitor._on_poll(Poll(node, sent, sent + 0.001, PollKind.ANSWER, True, role, NODES[0], 7))

    return each_second


def fail_for(finding: Any) -> None:
    """A run whose files could not be saved has needed less memory than a real one."""
    raise AssertionError(finding)


async def feed(kind: str, seconds: int, rate: int, verified: int) -> dict[str, Any]:
    """Run through the hour; what it needed, in MB."""
    from confman_tui.checks.durability.verification import verify
    from confman_tui.presentation.building.command_pages import command_pages
    from confman_tui.presentation.renderers.plain_text import render_text
    from confman_tui.printing.event_printer import Printer
    from confman_tui.results.command import CommandResult
    from confman_tui.session.cluster_access.connection import ClusterConnection
    from confman_tui.session.cluster_access.identify import IdentifiedCluster
    from confman_tui.session.events import ScenarioStarted
    from confman_tui.session.saving.scenario_run import ScenarioRun
    from confman_tui.settings import resolve
    from confman_tui.storage.files.summary import json_document

    clock = Time()
    used: dict[str, Any] = {"kind": kind}
    with tempfile.TemporaryDirectory() as folder, contextlib.closing(silent()) as nowhere:
        settings = resolve("bench", {"output-dir": folder, "duration": "1h"}, {}).settings
        printer = Printer(nowhere)
        engine: Any = FedEngine(clock, seconds, rate)
        cluster = ClusterConnection(settings, IdentifiedCluster(NODES), None, engine, printer, Stops(), clock)
        monitor = cluster.monitor
        plan = run_plan(kind, seconds)
        run = ScenarioRun(plan, settings, 100, engine, cluster, printer, clock, report_finding=fail_for)
        cluster.incidents.set_run(run.availability)
        monitor.start_recording()
        engine.each_second = watch_of(cluster)
        printer(ScenarioStarted(plan.scenario, clock.now, plan.users, plan.duration_s, 100, 1024))
        used["before"] = now_mb()
        with run.recording() as recorded:
            future = engine.run(recorded, on_sample=run.post_sample, history=monitor.recorder)
            outcome = await asyncio.wrap_future(future)
            run.outcome = outcome
        used["after_run"], used["peak_run"] = now_mb(), peak_mb()
        used["requests"] = outcome.requests
        log = monitor.stop_recording()
        used["writes"], used["log"] = log.read_back_write_count(), log.read_back_write_count() * RECORD.size / 1e6
        verification = None
        if verified and log.read_back_write_count():
            stop = asyncio.Event()
            verification = await verify(
                MadeUp(engine.block, log), log, NODES, payload_bytes=1024, entries_before=100, reread_s=0.0,
                stop=stop, progress=lambda done, _: stop.set() if done >= verified else None, clock=clock,
            )  # fmt: skip
            used["checked"], used["lost"] = verification.checked, verification.lost
        save_history(Path(folder), RunHistory(log))
        result = run.save(build_result(run, verification, ()))
        json.dumps(json_document(cluster.summary(), "small", [result]))
        render_text(command_pages(CommandResult((result,))))
        await cluster.client.aclose()
        await monitor.stop()
        cluster.dataset.claim.close()
    used["peak"] = peak_mb()
    assert "textual" not in sys.modules, "a headless run does not load it"
    return used


def child(kind: str, seconds: int, rate: int, verified: int) -> None:
    """One kind of run, in this process."""
    from confman_tui.load.locust_support.locust_setup import prepare_locust

    prepare_locust()
    print(json.dumps(asyncio.run(feed(kind, seconds, rate, verified))))


def main() -> int:
    """Measure each kind in a process of its own and print it; 1 when one that must keep the bound does not."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kinds", nargs="*", default=[], help="reads, mixed, writes (default: reads and mixed)")
    parser.add_argument("--seconds", type=int, default=3600)
    parser.add_argument("--rate", type=int, default=5000, help="requests per second")
    parser.add_argument("--verify", type=int, default=300_000, help="writes to read back; 0: none")
    parser.add_argument("--quick", action="store_true", help="five minutes instead of the hour")
    parser.add_argument("--child", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.quick:
        options.seconds, options.verify = min(options.seconds, 300), min(options.verify, 50_000)
    if options.child:
        child(options.child, options.seconds, options.rate, options.verify)
        return 0
    broken = False
    print(f"{options.seconds} s at {options.rate:,} requests/s; bound {BOUND_MB} MB")
    for kind in options.kinds or ["reads", "mixed"]:
        arguments = ["--child", kind, "--seconds", str(options.seconds), "--rate", str(options.rate)]
        arguments += ["--verify", str(options.verify)]
        done = subprocess.run(
            [sys.executable, "-m", "tests.benchmarks.memory", *arguments], capture_output=True, text=True, check=False
        )
        if done.returncode:
            raise SystemExit(done.stderr)
        used = json.loads(done.stdout)
        kept = "kept" if used["peak"] <= BOUND_MB else "BROKEN"
        broken = broken or kept != "kept"
        print(
            f"{kind:<7} {used['requests']:>11,} requests  {used['writes']:>11,} writes  log {used['log']:4.0f} MB"
            f"  before {used['before']:4.0f}  run's peak {used['peak_run']:4.0f}  with verification and files"
            f" {used['peak']:4.0f} MB ({used.get('checked', 0):,} checked): bound {kept}",
            flush=True,
        )
    return int(broken)


if __name__ == "__main__":
    sys.exit(main())
