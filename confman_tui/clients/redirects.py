"""Maps a redirect to a configured node, which keeps the API key within the cluster.

The repeated request uses the configured node's URL and the original path, never text from the ``Location`` (in which
Confman leaves the path unescaped). So even a misread target can't lead anywhere else.
"""

import re
from collections.abc import Mapping, Sequence
from types import MappingProxyType
from typing import Final

from confman_tui.clients.addresses import normalise
from confman_tui.core.secret import hide_in_message

FOLLOWED_STATUSES: Final = frozenset((307, 308))
"""Redirects that keep method and body (RFC 9110, 15.4.8 and 15.4.9), which a client may follow with a write."""
UNSAFE_STATUSES: Final = frozenset((301, 302, 303))
"""Redirects that turn a write into a read: never followed."""
NO_LOCATION_TEXT: Final = "no Location"

NO_ALIASES: Final[Mapping[str, str]] = MappingProxyType({})

_MAX_LOCATION_CHARS = 2048
_MAX_DISPLAY_CHARS = 80
_SCHEME = re.compile(r"[A-Za-z][A-Za-z0-9+.-]*:")
_CONTROL_CHARACTER = re.compile(r"[\x00-\x1f\x7f]")
_LOOPBACK_HOSTS: Final = ("localhost", "127.0.0.1", "[::1]")
"""Host names of the loopback interface. A node and the user may use different ones for the same address."""


def target_of(
    location: str, request_url: str, nodes: Sequence[str], aliases: Mapping[str, str] = NO_ALIASES
) -> str | None:
    """Return the configured node that a raw ``Location`` header points to, or None. Never raises.

    With ``http://127.0.0.1:6200`` among the ``nodes``, ``http://127.0.0.1:6200/any/path`` leads to that node.
    So does ``http://localhost:6200/``, because the loopback interface has several names. ``aliases`` maps further
    addresses to nodes. A relative reference is resolved against ``request_url``.

    An address with a user, a control character, a blank or a backslash matches no node, since parsers disagree about
    its host.
    """
    location = location.strip(" \t")
    if not location or len(location) > _MAX_LOCATION_CHARS or _CONTROL_CHARACTER.search(location):
        return None
    url = _absolute_url(location, request_url)
    if url is None or not _has_unambiguous_host(url):
        return None
    node = normalise(url)
    if node is None:
        return None
    known = {normalise(configured) or configured: configured for configured in nodes}
    return known.get(aliases.get(node, node)) or _match_loopback_alias(node, known)


def format_location(location: str) -> str:
    """Format a ``Location`` as at most 80 printable ASCII characters, without user, password, query or fragment."""
    text = location.strip()[:_MAX_LOCATION_CHARS]
    if not text:
        return NO_LOCATION_TEXT
    scheme, separator, rest = text.partition("://")
    if separator:
        authority = re.split(r"[/?#]", rest, maxsplit=1)[0].rpartition("@")[2]
        node = normalise(f"{scheme}://{authority}")
        if node is not None:
            return _truncate(node)
    stripped = hide_in_message(re.split(r"[?#]", text.rpartition("@")[2], maxsplit=1)[0])
    return (
        _truncate("".join(char for char in stripped if char.isascii() and char.isprintable()).strip())
        or "unreadable text"
    )


def _absolute_url(location: str, request_url: str) -> str | None:
    if location[:2] == "//":
        return f"{request_url.partition('://')[0]}:{location}"
    scheme = _SCHEME.match(location)
    if scheme is not None:
        # "http:/x" and "http:\\x" are not addresses of a node, though browsers accept them
        return location if location[scheme.end() :].startswith("//") else None
    # a relative path has no colon in its first part, and browsers read "/\x" as "//x"
    if ":" in re.split(r"[/?#]", location, maxsplit=1)[0] or location.startswith(("\\", "/\\")):
        return None
    return request_url


def _has_unambiguous_host(url: str) -> bool:
    authority = re.split(r"[/?#]", url.partition("://")[2], maxsplit=1)[0]
    return authority.isascii() and not any(char in authority for char in "@\\ %")


def _match_loopback_alias(node: str, nodes_by_url: dict[str, str]) -> str | None:
    scheme, _, rest = node.partition("://")
    host, _, port = rest.rpartition(":")
    if host not in _LOOPBACK_HOSTS:
        return None
    found = [nodes_by_url[url] for name in _LOOPBACK_HOSTS if (url := f"{scheme}://{name}:{port}") in nodes_by_url]
    return found[0] if len(found) == 1 else None


def _truncate(text: str) -> str:
    return text if len(text) <= _MAX_DISPLAY_CHARS else text[: _MAX_DISPLAY_CHARS - 3] + "..."
