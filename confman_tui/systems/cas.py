"""The optional interfaces of a system with conditional writes: compare-and-swap, and testing the value size limit."""

from typing import NamedTuple, Protocol, runtime_checkable

from confman_tui.systems.interface import HttpRequest

MALFORMED = (ValueError, LookupError, TypeError, AttributeError, OverflowError)
"""The exceptions that a parser of compare-and-swap, watch or lease responses may raise for a malformed response."""


class Versioned(NamedTuple):
    """A key's value and the revision of its last change, which is 0 if the key does not exist."""

    revision: int
    value: str = ""


class Swap(NamedTuple):
    """The response to a compare-and-swap."""

    swapped: bool
    current: Versioned | None
    """The new revision after a successful swap. After a conflict, the key's current state, or None if not reported."""


@runtime_checkable
class Swaps(Protocol):
    """A `System` with compare-and-swap."""

    def swap(self, namespace: str, key: str, revision: int, value: str) -> HttpRequest:
        """Build a request that writes the value only if the key's last change has this revision."""

    def swap_result(self, body: bytes) -> Swap:
        """Parse the response to `swap`, whatever its status. Raises one of `MALFORMED` for an error."""

    def versioned(self, body: bytes) -> Versioned:
        """Parse the value and revision from the body of a successful `System.read`. Raises one of `MALFORMED`."""


FUTURE_REVISION = 10**15
"""A revision that no key has reached, so that a write which is conditional on it is never applied."""


@runtime_checkable
class LimitsValues(Protocol):
    """A system whose value size limit is configurable on the server, so `Facts.largest_value` is only a default."""

    def size_trial(self, namespace: str, key: str, value: str, *, cas: bool) -> HttpRequest:
        """Build a write that is never applied, to test the size limit (with ``cas``, that of a compare-and-swap)."""
