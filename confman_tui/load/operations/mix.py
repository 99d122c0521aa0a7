"""Chooses a user's next request according to the workload's mix."""

import random
from collections.abc import Callable, Mapping, Sequence
from typing import Protocol

from confman_tui.load.operations.cas_requests import CasRequests
from confman_tui.load.operations.key_requests import KeyRequests
from confman_tui.load.operations.reads_and_writes import SeededRead, WriteMaker
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.workload import KINDS_THAT_CHANGE_KEY_COUNT, OperationKind
from confman_tui.systems.interface import HttpRequest
from confman_tui.workloads.keyspace import weighted_chooser


class PreparedRequest(Protocol):
    """An operation's encoded request and the check of its response. If an error response can be a success, such as 404
    for a deleted key, it also has a method ``expects(outcome, body)``, which returns True for such a response."""

    @property
    def request(self) -> HttpRequest: ...

    def accept_body(self, body: bytes | None) -> bool:
        """Return whether the body of a 200 response holds the expected result.

        The request may keep what it has parsed: a swap notes whether it lost, and a listing its entries. So call this
        once for each response, and before reading the request's ``outcome`` or ``values_in``.
        """


RequestFactory = Callable[[], tuple[OperationKind, PreparedRequest]]
"""Returns the next request, and the operation that it is counted under."""


def request_factories(
    plan: RunPlan, reads: Sequence[SeededRead], writes: WriteMaker
) -> dict[OperationKind, RequestFactory]:
    get, put = OperationKind.GET, OperationKind.PUT
    makers: dict[OperationKind, RequestFactory] = {
        get: lambda: (get, reads[int(random.random() * len(reads))]),
        put: lambda: (put, writes.next()),
    }
    if plan.key_space is not None:
        keys = KeyRequests(plan, plan.key_space, writes)
        makers[get] = lambda: (get, keys.get())
        makers[OperationKind.OVERWRITE] = lambda: (OperationKind.OVERWRITE, keys.overwrite())
        makers[OperationKind.DELETE] = lambda: (OperationKind.DELETE, keys.delete())
        makers[OperationKind.LIST] = lambda: (OperationKind.LIST, keys.list())
        if OperationKind.CAS in plan.workload.mix:
            makers[OperationKind.CAS] = CasRequests(plan, plan.key_space, writes).next
    for kind in makers.keys() & KINDS_THAT_CHANGE_KEY_COUNT if plan.warmup_keys else ():
        makers[kind] = _overwriting_in_warmup(kind, makers[kind], writes)
    return makers


def _overwriting_in_warmup(kind: OperationKind, usual: RequestFactory, writes: WriteMaker) -> RequestFactory:
    return lambda: (kind, writes.next_in_warmup()) if writes.is_warming_up else usual()


def weighted_mix(
    factories: Mapping[OperationKind, RequestFactory], mix: Mapping[OperationKind, float]
) -> RequestFactory:
    """Return a factory that calls one of ``factories`` at random, with the weights in ``mix``."""
    chosen = [factories[kind] for kind in mix]
    if len(chosen) == 1:
        return chosen[0]
    draw = weighted_chooser(chosen, mix.values())
    return lambda: draw()()
