"""Decides which configured node a redirect means. This decision keeps the API key within the cluster. Pure.

Neither HTTP client follows redirects by itself. A 307 or 308 is followed once, by sending the same request again to the
configured node that its ``Location`` means; the API key goes to no other host. The new request consists of the
configured node's URL and the original path, never of text from the ``Location`` (in which Confman leaves the path
unescaped: contract, odd_cases.json). So even a misread target can't lead anywhere else.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from types import MappingProxyType
from typing import Final

from confman_tui.clients.addresses import normalise

FOLLOWED: Final = frozenset((307, 308))
"""Redirects that keep method and body (RFC 9110, 15.4.8 and 15.4.9), which a client may follow with a write."""
OTHERS: Final = frozenset((301, 302, 303))
"""Redirects that turn a write into a read: never followed."""
NO_LOCATION: Final = "no Location"
"""The result of `cleaned` for a missing or empty ``Location``."""

NO_OTHERS: Final[Mapping[str, str]] = MappingProxyType({})
"""A table without any other names."""

_LONGEST = 2048
"""Most characters of a ``Location``; a longer one means no node."""
_SHOWN = 80
_SCHEME = re.compile(r"[A-Za-z][A-Za-z0-9+.-]*:")
_CONTROL = re.compile(r"[\x00-\x1f\x7f]")
_LOOPBACKS: Final = ("localhost", "127.0.0.1", "[::1]")
"""Names of the same interface, of which a node and the user may use different ones."""


def target_of(
    location: str, request_url: str, nodes: Sequence[str], others: Mapping[str, str] = NO_OTHERS
) -> str | None:
    """The configured node that a ``Location`` means, or None. Never raises.

    Scheme, host and port must be a node's, after normalising (case, default ports, a trailing dot, IPv6), or a name
    that nodes were heard to use for one. An address with a user, a password, a control character, a blank or a
    backslash means no node, however a browser would read it.
    A relative reference (RFC 3986, 4.2) means the node that answered, or with ``//`` one under its scheme.

    Args:
        location: the unchanged header; empty if there was none.
        request_url: the URL of the request, or its node, to which a relative ``Location`` refers.
        nodes: base URLs of the configured nodes.
        others: what other names mean (`confman_tui.clients.node_names.NodeNames.others`).

    Returns:
        The node as written in ``nodes``.
    """
    location = location.strip(" \t")
    if not location or len(location) > _LONGEST or _CONTROL.search(location):
        return None
    url = _absolute(location, request_url)
    if url is None or not _is_plain(url):
        return None
    node = normalise(url)
    if node is None:
        return None
    known = {normalise(configured) or configured: configured for configured in nodes}
    return known.get(others.get(node, node)) or _by_loopback(node, known)


def cleaned(location: str) -> str:
    """A ``Location`` for display: its address if it has one, else its beginning.

    Printable ASCII, at most 80 characters, without user, password, query and fragment.
    """
    text = location.strip()[:_LONGEST]
    if not text:
        return NO_LOCATION
    scheme, separator, rest = text.partition("://")
    if separator:
        authority = re.split(r"[/?#]", rest, maxsplit=1)[0].rpartition("@")[2]
        node = normalise(f"{scheme}://{authority}")
        if node is not None:
            return _short(node)
    kept = re.split(r"[?#]", text.rpartition("@")[2], maxsplit=1)[0]
    return _short("".join(char for char in kept if char.isascii() and char.isprintable()).strip()) or "unreadable text"


def _absolute(location: str, request_url: str) -> str | None:
    """The absolute URL of a ``Location``, with path and query unchanged; None if it is not an HTTP URL."""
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


def _is_plain(url: str) -> bool:
    """Whether the address in a URL is unambiguous for every parser."""
    authority = re.split(r"[/?#]", url.partition("://")[2], maxsplit=1)[0]
    return authority.isascii() and not any(char in authority for char in "@\\ %")


def _by_loopback(node: str, known: dict[str, str]) -> str | None:
    """The configured node on this machine's loopback that another loopback name means."""
    scheme, _, rest = node.partition("://")
    host, _, port = rest.rpartition(":")
    if host not in _LOOPBACKS:
        return None
    found = [known[url] for name in _LOOPBACKS if (url := f"{scheme}://{name}:{port}") in known]
    return found[0] if len(found) == 1 else None


def _short(text: str) -> str:
    return text if len(text) <= _SHOWN else text[: _SHOWN - 3] + "..."
