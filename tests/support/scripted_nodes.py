"""Three nodes in memory for the read-back, whose response to each read is set by a rule. Needs the simulation."""

import asyncio

from confman_tui.clients.errors import OversizedError
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome, value_digest
from confman_tui.systems.interface import Entry

A, B, C = NODES = ("http://a:1", "http://b:1", "http://c:1")
VALUE = "value"
LISTING = "*"
"""Stands for the key in the record of a listing."""


def loop_time():
    return asyncio.get_running_loop().time()


def write(key, value=VALUE, outcome=WriteOutcome.ACKNOWLEDGED, *, namespace="space", at=1.0):
    return Operation(Kind.PUT, namespace, key, value_digest(value), at, at + 0.5, A, outcome)


def seed(key, value=VALUE):
    return Operation(Kind.SEED, "space", key, value_digest(value), 0.0, 0.0, "", WriteOutcome.ACKNOWLEDGED)


class ScriptedNodes:
    """``respond(node, key)`` returns a value, None for an absent key, or an error to raise. A listing has the keys
    in ``listed``; without that, the nodes can only be read key by key."""

    def __init__(self, respond=lambda node, key: VALUE, *, listed=None, delay_s=lambda node: 0.0):
        self.key_by_key = listed is None
        self.requests = []
        """(node, key) of each request."""
        self._respond = respond
        self._listed = listed
        self._delay_s = delay_s

    async def get_entry(self, node, namespace, key, value_bytes):
        self.requests.append((node, key))
        await asyncio.sleep(self._delay_s(node))
        entry = self._entry(node, namespace, key)
        if entry is not None and len(entry.value) > value_bytes:
            raise OversizedError("too large")
        return entry

    async def each_entry(self, node, namespace):
        self.requests.append((node, LISTING))
        for key in self._listed:
            if entry := self._entry(node, namespace, key):
                yield entry

    def _entry(self, node, namespace, key):
        response = self._respond(node, key)
        if isinstance(response, Exception):
            raise response
        return None if response is None else Entry(namespace, key, response)
