"""Formats timestamps, IDs and URLs as Confman's platform (.NET 10, ASP.NET Core) did in recorded responses."""

import os
import re
import time
from datetime import UTC, datetime
from urllib.parse import unquote_to_bytes

_ESCAPED_SLASH = re.compile(r"%(?=2[fF])")
_PERCENT_ESCAPE = re.compile(r"%([0-9a-fA-F]{2})")
_NEEDS_ESCAPE_IN_REDIRECT_PATH = re.compile(r"%(?!2[fF])|[?#\[\]\\\x00-\x1f\x7f-\x9f]")
_KEPT_ESCAPED = frozenset(b";/?:@&=+$,#[]!'()*%\\")
"""Characters that stay percent-encoded when .NET's ``Uri.ToString`` unescapes a URL."""


def _fractional_seconds_text(ticks: int) -> str:
    digits = f"{ticks:07d}".rstrip("0")
    return f".{digits}" if digits else ""


def now_ticks() -> int:
    """Return the current time in .NET ticks: units of 100 ns since the Unix epoch."""
    return time.time_ns() // 100


def format_time(ticks: int) -> str:
    """Format a time for write and health responses: up to 7 decimals, without trailing zeros."""
    seconds, rest = divmod(ticks, 10_000_000)
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%S}{_fractional_seconds_text(rest)}+00:00"


def format_time_ms(ticks: int) -> str:
    """Format a timestamp for read responses, truncated to milliseconds."""
    return format_time(ticks - ticks % 10_000)


def trace_id() -> str:
    return f"00-{os.urandom(16).hex()}-{os.urandom(8).hex()}-00"


def correlation_id() -> str:
    return os.urandom(16).hex()


def decoded_path(raw_path: str) -> str:
    """Unescape a request's path as Confman's routes do: an escaped slash stays escaped."""
    return unquote_to_bytes(_ESCAPED_SLASH.sub("%25", raw_path)).decode("utf-8", "replace")


def redirect_location(base: str, path: str, query: str) -> str | None:
    """Build a redirect URL from a decoded path and a raw query; None if it is not ASCII (Confman then sends 500)."""
    address = base + _NEEDS_ESCAPE_IN_REDIRECT_PATH.sub(lambda match: f"%{ord(match[0]):02X}", path)
    if query:
        address += "?" + _unescape_query(query)
    return address if address.isascii() else None


def _unescape_query(query: str) -> str:
    def one(match: re.Match[str]) -> str:
        code = int(match[1], 16)
        return match[0] if code in _KEPT_ESCAPED or code < 0x20 or 0x7F <= code <= 0x9F else chr(code)

    return _PERCENT_ESCAPE.sub(one, query)
