"""Replays what a real Confman said with a sound follower, one that had caught up, and two that were stuck.

Each recording has the nodes' health, and their counters 3 s apart, with and without a writer. Longer times continue
that growth. Three also follow the node's return, twice a second."""

import asyncio
import csv
import json
import re
import tarfile
from functools import cache
from pathlib import Path
from urllib.parse import urlsplit

from tests.support.lying_servers import Whole

_ARCHIVE = Path(__file__).parents[2] / "data" / "confman-stuck-follower.tar.xz"
_PORTS = (6100, 6200, 6300)
_SAMPLE = re.compile(r"(?m)^(\w+)(\{.*\}) (\d+) (\d+)$")
_RETURNED_NODE = {"caught-up": 2, "stuck": 0, "stuck-500": 0}


@cache
def _files():
    with tarfile.open(_ARCHIVE) as archive:
        return {member.name: archive.extractfile(member).read().decode() for member in archive}


def _now():
    return asyncio.get_running_loop().time()


class RecordedFollowers(Whole):
    """Use it as ``async with``. It is idle until `start_writer`."""

    def __init__(self, name):
        super().__init__()
        self.name = name
        self.scrapes = 0
        self._health = [line.split(" ", 2)[1:] for line in _files()[f"{name}/ready.txt"].splitlines()]
        self.leader = next(number for number, (_, body) in enumerate(self._health) if '"role":"leader"' in body)
        self._writing_since = None
        self._return_row = None

    def start_writer(self):
        self._writing_since = _now()

    async def replay_return(self):
        """Go through the recording of the node's return. The counters then go on from its last row."""
        began = _now()
        returning = asyncio.get_running_loop().listeners[urlsplit(self.urls[_RETURNED_NODE[self.name]]).port]
        for row in csv.DictReader(_files()[f"{self.name}/return.csv"].splitlines()):
            await asyncio.sleep(began + float(row["s"]) - _now())
            self._return_row = row
            returning.accepts = row["ready"] != "0"
            if not returning.accepts:
                returning.reset_connections()

    async def _answer(self, node, method, path, body):
        number = self.nodes.index(node)
        if path == "/metrics":
            self.scrapes += 1
            return 200, self._metrics(number).encode(), None
        if path == "/health/ready":
            return *self._status(number), None
        return await super()._answer(node, method, path, body)

    def _status(self, number):
        status, body = self._health[number]
        if self._return_row and number == _RETURNED_NODE[self.name]:
            status = self._return_row["ready"]
            _, body = self._health[1]  # a follower in all recordings
        if status == "500":
            return 500, None
        health = json.loads(body)
        health["cluster"]["leader"] = f"{self.urls[self.leader]}/"
        if status == "503":
            health["status"] = "not_ready"
            health["cluster"] |= {"leaderKnown": False, "leader": None}
        return int(status), health

    def _metrics(self, number):
        first, second = (_files()[f"{self.name}/writing-{at}-{_PORTS[number]}.metrics"] for at in ("0s", "3s"))
        later_counts = {sample[1]: int(sample[3]) for sample in _SAMPLE.finditer(second)}
        writing_s = 0.0 if self._writing_since is None else _now() - self._writing_since

        def sample_now(sample):
            name, labels, count, timestamp = sample.groups()
            growth = int((later_counts[name] - int(count)) * writing_s / 3)
            return f"{name}{labels} {self._count_in_return(number, name, int(count)) + growth} {timestamp}"

        return _SAMPLE.sub(sample_now, first)

    def _count_in_return(self, number, series, otherwise):
        """The nodes that stayed are taken to count as the leader does."""
        if self._return_row is None or not series.startswith("entries_"):
            return otherwise
        column = series.split("_")[1] if number == _RETURNED_NODE[self.name] else "leader_commit"
        return int(self._return_row[column])
