"""Slows down the program's own requests to a node that throttles them. The load is never slowed down. No I/O."""

import time
from email.utils import parsedate_to_datetime
from enum import Enum, auto
from math import inf
from typing import Final

MAX_RETRY_AFTER_S: Final = 60.0
"""A longer ``Retry-After`` is cut to this, so that one response can't blind the program for hours."""
GIVE_UP_AFTER_S: Final = 30.0
"""A request fails once its node has throttled every request for this long."""
_FIRST_SPACING_S, _MAX_SPACING_S = 0.02, 2.0
_SPACING_AFTER_SUCCESS: Final = 0.98
"""Each served request shortens the time between requests by this factor. That time also halves with each second."""
_NEGLIGIBLE_SPACING_S: Final = 0.0005


class WhenThrottled(Enum):
    """What a client does with its requests to a node that throttles them."""

    WAIT = auto()
    """Wait, and send the request again. Requests must be idempotent."""
    SKIP = auto()
    """Fail at once, without sending, until the node may be tried again: for requests that are made regularly."""
    KEEP_PACE = auto()
    """Send every request once: for load."""


def retry_after_s(header: str) -> float:
    """Return the seconds that a ``Retry-After`` header (seconds or a date) asks to wait; 0 if it is not valid."""
    try:
        seconds = float(header)
    except ValueError:
        try:
            seconds = parsedate_to_datetime(header).timestamp() - time.time()
        except ValueError, OverflowError:
            return 0.0
    return min(seconds, MAX_RETRY_AFTER_S) if seconds > 0 else 0.0


class Throttle:
    """Spaces the requests to one node, so that their rate settles just below the node's limit: the time between two
    requests doubles when one is throttled, and shrinks slowly while they are served. Times are on any one clock."""

    def __init__(self, first_spacing_s: float = _FIRST_SPACING_S) -> None:
        self.next_at = -inf
        """The earliest time for the next request."""
        self._first_spacing_s = first_spacing_s
        self._spacing_s = 0.0
        self._slowed_at = -inf
        self._throttled_since = inf

    def take_turn(self, at: float) -> bool:
        """Return whether a request may be sent now, and if so count it as sent."""
        if at < self.next_at:
            return False
        self.next_at = at + self._spacing_s if self._spacing_s else -inf
        return True

    def record_throttled(self, sent_at: float, at: float, wait_s: float = 0.0) -> None:
        """Record a throttled request, whose response asked to wait ``wait_s``."""
        if sent_at >= self._slowed_at:  # requests that were in flight together count as one
            self._spacing_s = min(max(2 * self._spacing_s, self._first_spacing_s), _MAX_SPACING_S)
            self._slowed_at = at
        self._throttled_since = min(self._throttled_since, at)
        self.next_at = max(self.next_at, at + max(self._spacing_s, wait_s))

    def record_served(self) -> None:
        self._throttled_since = inf
        shorter_s = self._spacing_s * _SPACING_AFTER_SUCCESS * 0.5**self._spacing_s
        self._spacing_s = shorter_s if shorter_s > _NEGLIGIBLE_SPACING_S else 0.0

    def is_hopeless(self, sent_at: float) -> bool:
        """Return whether a request that was sent at this time, and throttled, should not be sent again."""
        return sent_at - self._throttled_since >= GIVE_UP_AFTER_S
