"""A cluster whose speed is set by a rule, and what its log says of a run. Nothing here uses the program's code.

A rule takes the seconds since the load's first request and the request's number, from 1. It returns how long the
request takes; a negative time means an error after that long."""

import asyncio
import math
from typing import NamedTuple

from tests.support.lying_servers import Whole
from tests.support.simulation.network import ONE_WAY_S

_FIRST_CONNECTION_S = 2 * ONE_WAY_S + 1e-6
"""The first request has to connect, so in a simulation it is on its way for this much longer than later ones."""


class Logged(NamedTuple):
    arrived_s: float
    took_s: float
    is_error: bool
    is_write: bool


class TimedCluster(Whole):
    """Times the load's requests by ``takes``. The program's own writes, such as the probe's, follow ``others``."""

    def __init__(self, takes, others=lambda at_s, number: 0.0):
        super().__init__()
        self.log = []
        self._takes = takes
        self._others = others
        self._began = None

    def begin_anew(self, takes):
        """Follow this rule from the next request on, with a new time and log. Return that log."""
        self.log = []
        self._takes = takes
        self._began = None
        return self.log

    async def _answer(self, node, method, path, body):
        is_load = "/config/" in path and "httpx" not in node.latest_head
        is_redirected = method == "PUT" and node is not self.nodes[self.leader]
        now = asyncio.get_running_loop().time()
        if is_load and self._began is None:
            self._began = now
        if self._began is None or is_redirected or not (is_load or method == "PUT"):
            return await super()._answer(node, method, path, body)
        at_s = now - self._began
        seconds = (self._takes if is_load else self._others)(at_s, len(self.log) + 1)
        if is_load:
            self.log.append(Logged(at_s, abs(seconds), seconds < 0, method == "PUT"))
        response = (500, None, None) if seconds < 0 else await super()._answer(node, method, path, body)
        await asyncio.sleep(abs(seconds))
        return response


def constant(seconds):
    return lambda at_s, number: seconds


def every(nth, seconds, *, otherwise):
    return lambda at_s, number: otherwise if number % nth else seconds


def queue(per_second, *, refuses_after_s=math.inf):
    free_at_s = 0.0

    def takes(at_s, number):
        nonlocal free_at_s
        if free_at_s - at_s > refuses_after_s:
            return -0.001
        free_at_s = max(free_at_s, at_s) + 1 / per_second
        return free_at_s - at_s

    return takes


def one_hangs(after_s, seconds, *, otherwise):
    unused = [seconds]
    return lambda at_s, number: unused.pop() if unused and at_s >= after_s else otherwise


def all_hang(from_s, until_s, *, otherwise):
    return lambda at_s, number: otherwise + (until_s - at_s if from_s <= at_s < until_s else 0.0)


def all_fail(from_s, until_s, *, otherwise):
    return lambda at_s, number: -0.01 if from_s <= at_s < until_s else otherwise


def figures_in(log, *, warmup_s, duration_s, timeout_s, max_rps=math.inf, hangs_from_s=math.inf):
    """Return the run's figures under their names in the JSON. An open loop must have had a user for each request.
    The throughput is the demand, as far as the server's rule lets it deliver: at most ``max_rps``, and nothing of what
    arrives after ``hangs_from_s``."""
    own = [entry for entry in log if entry.arrived_s >= warmup_s - _FIRST_CONNECTION_S]

    def successes(entries):
        return [entry for entry in entries if not entry.is_error and entry.took_s < timeout_s]

    served = [entry for entry in successes(own) if entry.arrived_s < hangs_from_s]
    rps = min(len(served) / duration_s, max_rps)
    latencies_us = sorted(entry.took_s * 1e6 for entry in successes(own))
    # A queue serves in order, so the operations' shares are those of the first requests.
    in_order = served if rps < max_rps else [entry for entry in log if entry.arrived_s + entry.took_s >= warmup_s]
    delivered = successes(in_order)[: round(rps * duration_s)]
    write_share = sum(entry.is_write for entry in delivered) / len(delivered)
    return {
        "requests": len(own),
        "failures": len(own) - len(latencies_us),
        "rps": rps,
        "write_rps": rps * write_share,
        "read_rps": rps * (1 - write_share),
        "p50_us": latencies_us[math.ceil(len(latencies_us) * 50 / 100) - 1],
        "p99_us": latencies_us[math.ceil(len(latencies_us) * 99 / 100) - 1],
        "max_us": latencies_us[-1],
    }
