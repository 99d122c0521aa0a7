"""The reads and writes of single keys through a plug-in. All methods may raise PluginCallError."""

from collections.abc import Mapping

from confman_tui.plugin import Response
from confman_tui.systems.cas import Versioned
from confman_tui.systems.interface import KnownValue
from confman_tui.systems.plugins.guard import NO_HEADERS, PluginGuard


class PluginWriter:
    """Implements `Writer` for a plug-in. ``method`` and ``headers`` are those of the most recently built request."""

    method = ""
    headers: Mapping[str, str] = NO_HEADERS

    def __init__(self, guard: PluginGuard, prefix: str) -> None:
        self._guard = guard
        self._prefix = prefix

    def __call__(self, rest: str, value: bytes) -> tuple[str, bytes, bytes]:
        """Return (path, body, no expected response bytes) for the key prefix followed by ``rest``."""
        self.method, path, body, self.headers = self._guard.request("put", self._prefix + rest, value.decode())
        return path, body or b"", b""

    def is_done(self, body: bytes | None, proof: bytes) -> bool:
        """Return True, because the plug-in's ``outcome`` has already checked the response; ``proof`` is unused."""
        return True


class PluginRead:
    """Implements `Read` for a plug-in. The plug-in parses each response with the key that was requested."""

    def __init__(
        self, guard: PluginGuard, key: str, expected: KnownValue | None, compared_chars: int, method: str = "get"
    ) -> None:
        self.request = guard.first_request(method, key)
        self._method = method
        self._guard = guard
        self._key = key
        self._expected_size = expected and expected.size
        self._expected_prefix = expected.first(min(expected.size, compared_chars or expected.size)) if expected else ""

    def is_in(self, body: bytes | None) -> bool:
        """Return whether the response contains the key, with the expected value if one was given."""
        value = self.value(body or b"")
        return (
            value is not None and self._expected_size in (None, len(value)) and value.startswith(self._expected_prefix)
        )

    def value(self, body: bytes) -> str | None:
        return self._guard.parse(self._method, body, _checked_value, self._key)

    def versioned(self, body: bytes) -> Versioned:
        """Parse the key's value and revision from a successful response."""
        value = self.value(body)
        return Versioned(0) if value is None else Versioned(revision_in(self._guard, body) or 0, value)


def revision_in(guard: PluginGuard, body: bytes) -> int | None:
    """Return the revision in the body of a successful read or compare-and-swap; None if it has none."""
    return guard.call("revision", lambda found: None if found is None else int(found), Response(200, body))


def _checked_value(value: object) -> str | None:
    if not isinstance(value, str | bytes | None):
        raise TypeError(f"it returns {type(value).__name__}, not str")
    return value.decode("utf-8", "replace") if isinstance(value, bytes) else value
