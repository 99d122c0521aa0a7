"""What a process knows of its load only once that has ended. Workers send it, so each field has bounds."""

from collections.abc import Sequence
from typing import Annotated

from msgspec import Meta, Struct

from confman_tui.core.silence import STALL_THRESHOLD_S
from confman_tui.load.metrics.second_counts import Seconds
from confman_tui.measurement.outcome import CutOffRequest
from confman_tui.settings.values import MAX_USERS

_UNUSUAL_WAIT_FACTOR = 1.5


class LoadEnd(Struct, frozen=True):
    first_user_after_s: Seconds | None = None
    """How long after the run's start a locustfile's load began. None: it never did, or the users waited for the run."""
    never_sent: Annotated[int, Meta(ge=0, le=10**12)] = 0
    all_were_failing: bool = False
    """Whether requests had kept failing, and none had succeeded, for longer than the shortest downtime."""
    failed_wait_s: Seconds = 0.0
    """The longest wait of a user, up to its last failure, that no success has ended."""
    cut_off_requests: Annotated[int, Meta(ge=0, le=10**12)] = 0
    """A locustfile's requests whose users Locust stopped; they are in no count."""
    long_cut_off: Annotated[tuple[CutOffRequest, ...], Meta(max_length=MAX_USERS)] = ()
    """Those of them that had waited for a second or more."""
    think_s: Annotated[float, Meta(ge=0, le=1e12)] = 0.0
    senders: Annotated[int, Meta(ge=0, le=MAX_USERS)] = 0
    """With a count: how many users sent a request in the window. ``think_s`` is their think time in all."""
    last_response_s: Seconds | None = None
    """How long after the run's start the count's last request ended. None if not all of them did."""
    scheduled_s: Seconds = 0.0
    """With a count in an open loop: the length of the time in which its requests were due."""

    @classmethod
    def merged(cls, parts: Sequence[LoadEnd]) -> LoadEnd:
        starts = [part.first_user_after_s for part in parts if part.first_user_after_s is not None]
        last_responses = [part.last_response_s for part in parts if part.last_response_s is not None]
        return cls(
            first_user_after_s=min(starts, default=None),
            never_sent=sum(part.never_sent for part in parts),
            all_were_failing=any(part.all_were_failing for part in parts),
            failed_wait_s=max((part.failed_wait_s for part in parts), default=0.0),
            cut_off_requests=sum(part.cut_off_requests for part in parts),
            long_cut_off=tuple(request for part in parts for request in part.long_cut_off),
            think_s=sum(part.think_s for part in parts),
            senders=sum(part.senders for part in parts),
            last_response_s=max(last_responses, default=None) if len(last_responses) == len(parts) else None,
            scheduled_s=max((part.scheduled_s for part in parts), default=0.0),
        )

    @property
    def mean_think_s(self) -> float | None:
        return round(self.think_s / self.senders, 6) if self.senders else None

    def hung_requests(self, p99_us: int | None) -> tuple[CutOffRequest, ...]:
        """Return the cut-off requests that were not ordinary ones in a run with this p99."""
        return tuple(request for request in self.long_cut_off if _is_unusual(request.waited_s, p99_us))

    def has_unfinished_stall(self, p99_us: int | None) -> bool:
        return self.all_were_failing or _is_unusual(self.failed_wait_s, p99_us) or bool(self.hung_requests(p99_us))


NOTHING_UNFINISHED = LoadEnd()


def _is_unusual(waited_s: float, p99_us: int | None) -> bool:
    return waited_s >= max(STALL_THRESHOLD_S, _UNUSUAL_WAIT_FACTOR * (p99_us or 0) / 1e6)
