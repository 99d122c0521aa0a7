"""When and where requests failed, in limited memory. The load records that, and the run's verdict rests on it."""

from collections.abc import Iterable, Iterator

from msgspec import Struct, structs

from confman_tui.clients.failure_causes import Cause
from confman_tui.settings.workload import OperationKind

_FIRST_STEP_S = 0.1
_MAX_STEP_S = 1e6


class FailedRequests(Struct, frozen=True, array_like=True, gc=False):
    """Requests that failed in the same way, were all sent at ``since`` or later, and had all ended by ``until``."""

    kind: OperationKind
    cause: Cause
    text: str
    node: str
    """Where they were sent first."""
    last_node: str
    """The node of their last attempt, which after a redirect is its target."""
    since: float
    until: float
    count: int = 1


class FailureLog:
    """Joins the equal failures that began in the same tenth of a second, and also ended in the same. Beyond ``limit``
    groups, that step is doubled, so the times become less exact and the counts stay right."""

    def __init__(self, limit: int = 100_000) -> None:
        self._limit = limit
        self._step_s = _FIRST_STEP_S
        self._groups: dict[tuple[object, ...], FailedRequests] = {}

    def __iter__(self) -> Iterator[FailedRequests]:
        return iter(self._groups.values())

    def extend(self, failures: Iterable[FailedRequests]) -> None:
        for failed in failures:
            self.add(failed)

    def add(self, failed: FailedRequests) -> None:
        self._join(failed)
        while len(self._groups) > self._limit and self._step_s < _MAX_STEP_S:
            self._step_s *= 2
            finer_groups = self._groups
            self._groups = {}
            for group in finer_groups.values():
                self._join(group)

    def _join(self, failed: FailedRequests) -> None:
        steps = (failed.since // self._step_s, failed.until // self._step_s)
        key = (failed.kind, failed.cause, failed.text, failed.node, failed.last_node, steps)
        if (known := self._groups.get(key)) is not None:
            since = min(known.since, failed.since)
            until = max(known.until, failed.until)
            failed = structs.replace(known, since=since, until=until, count=known.count + failed.count)
        self._groups[key] = failed
