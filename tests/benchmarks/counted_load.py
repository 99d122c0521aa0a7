"""The loads whose instructions `instructions` counts. It runs this file under callgrind, with any version's Python.

Callgrind slows a program some fifty times, so on real clocks each request would bear fifty times its share of the
periodic work, and more on a busy machine. Here each request advances the clocks instead.
"""

import gc
import json
import logging
import os
import random
import subprocess
import sys
import time
from functools import partial
from itertools import cycle
from math import inf
from types import SimpleNamespace

import gevent.event
import gevent.socket

USERS = 10
REQUESTS_PER_S = 4000
WARMUP_REQUESTS = 100
DRAIN_INTERVAL_S = 0.5
"""How often the session takes the recorded writes during a healthy run."""


class RequestClock:
    """A clock that advances with each request, by uneven steps so that latencies differ as real ones do."""

    def __init__(self):
        self.at = 1_700_000_000.0
        self.read = partial(getattr, self, "at")  # without a Python frame, like the real clocks
        draw = random.Random(0).expovariate
        self._steps = cycle([draw(REQUESTS_PER_S) for _ in range(REQUESTS_PER_S)])
        self._requests_left = 0
        self._sleepers = {}
        self._wake_at = inf

    def counting(self, next_request, count, stop):
        """Wrap ``next_request`` so that it advances the clock, and calls ``stop`` with the last of the requests."""
        self._requests_left = count

        def counted_request():
            self.at += next(self._steps)
            self._requests_left -= 1
            if not self._requests_left:
                stop()
            elif self.at >= self._wake_at:
                self._wake_sleepers()
            return next_request()

        return counted_request

    def sleep(self, seconds):
        if not seconds or not self._requests_left:
            gevent.sleep(0.1)  # the run has not begun, or waits for its last responses
            return
        woken = gevent.event.Event()
        self._sleepers[woken] = self.at + seconds
        self._wake_at = min(self._sleepers.values())
        woken.wait()

    def _wake_sleepers(self):
        for woken, due in list(self._sleepers.items()):
            if due <= self.at:
                del self._sleepers[woken]
                woken.set()
        self._wake_at = min(self._sleepers.values(), default=inf)


def import_load_with(clock):
    """Import the program, which must happen after the clocks are replaced."""
    time.time = time.monotonic = time.perf_counter = clock.read
    from confman_tui.load.locust_support.locust_setup import prepare_locust

    prepare_locust()
    from confman_tui.load import base_run, run

    run.gevent = base_run.gevent = SimpleNamespace(**{**vars(gevent), "sleep": clock.sleep})


def plan_of(job, operation):
    from confman_tui.measurement.plan import RunPlan
    from confman_tui.settings.scenarios import Target
    from confman_tui.settings.workload import Workload
    from confman_tui.systems.interface import Access

    return RunPlan(
        scenario=operation,
        users=USERS,
        duration_s=None,
        warmup_s=0,
        target=Target.LEADER,
        workload=Workload.put_get(float(operation == "write")),
        namespaces=tuple(sorted({namespace for namespace, _ in job["keys"]})),
        keys=tuple(map(tuple, job["keys"])),
        api_key=job["api_key"],
        access=Access(job["system"]),
        payload_bytes=job["value_bytes"],
        seeded_bytes=job["value_bytes"],
        check_values="all",
    )


def program(clock, plan, node, count):
    """Send the requests as a run does, and finish all work on them that is batched or put off until after the run."""
    from confman_tui.checks.recorder import HistoryRecorder
    from confman_tui.core.shared_times import SharedWriteTimes
    from confman_tui.load.run import Run
    from confman_tui.load.targets import TargetBoard, Targets

    recorder = HistoryRecorder(SharedWriteTimes())
    run = Run(plan, TargetBoard(Targets(node, (node,), node, (node,))), lambda sample: None, recorder)
    run._context.next_request = clock.counting(run._context.next_request, count, run.stop)

    def drain_periodically():
        while True:
            clock.sleep(DRAIN_INTERVAL_S)
            recorder.drain(clock.at)

    draining = gevent.spawn(drain_periodically)
    outcome = run.execute()
    draining.kill()
    recorder.drain(clock.at)
    assert (outcome.requests, outcome.failures) == (count, 0), outcome
    assert len(recorder.take_log()) == outcome.writes_ok


def bare_loop(clock, plan, node, count):
    """Send the same requests, built beforehand, and only read the responses."""
    from confman_tui.load.context import RunContext
    from confman_tui.load.targets import TargetBoard

    context = RunContext(plan, TargetBoard())
    address = node.removeprefix("http://")
    requests = []
    for _ in range(USERS):
        method, path, body, headers = context.next_request()[1].request
        headers = {"Host": address, **context.credentials.headers, **headers, "Content-Length": len(body or b"")}
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        requests.append(f"{method} {path} HTTP/1.1\r\n{lines}\r\n".encode() + (body or b""))
    stopped = gevent.event.Event()
    next_request = clock.counting(cycle(requests).__next__, count, stopped.set)

    def send_until_stopped():
        with gevent.socket.create_connection(tuple(address.split(":")), timeout=60) as connection:
            while not stopped.is_set():
                connection.sendall(next_request())
                response = connection.recv(65536)
                while not response.endswith((b"}", b"\r\n0\r\n\r\n")):
                    more = connection.recv(65536)
                    assert more, response
                    response += more
                assert response.startswith(b"HTTP/1.1 200"), response

    gevent.joinall([gevent.spawn(send_until_stopped) for _ in range(USERS)], raise_error=True)


def main():
    job = json.load(sys.stdin)
    logging.disable(logging.WARNING)  # Locust warns of its CPU use, which it measures on our clock
    clock = RequestClock()
    import_load_with(clock)
    sides = {"program": program, "bare loop": bare_loop}
    loads = [partial(sides[side], clock, plan_of(job, operation), job["node"]) for side, operation in job["loads"]]
    for load in loads:
        load(WARMUP_REQUESTS)
    gc.collect()
    gc.freeze()
    subprocess.run(["callgrind_control", "--instr=on", str(os.getpid())], check=True, capture_output=True)
    for load in loads:
        for count in job["counts"]:
            os.getpgrp()  # callgrind resets its count at this call
            load(count)
            os.getsid(0)  # and saves it at this one
    os._exit(0)  # Python's clean-up would take longer than a load


if __name__ == "__main__":
    main()
