"""Chooses the settings of the user's nodes that another cluster on this machine can be given.

The launched nodes must never reach the user's nodes, their ports or their files. Overriding is not enough for that: a
fourth entry in ``members`` would outlast the launcher's three, and Kestrel's endpoints win over ``--urls``. So whatever
may name a place is left out, by its name or by its text. The launcher's own value or the program's default applies.
"""

import re
from collections.abc import Collection, Sequence
from typing import NamedTuple

from confman_tui.observer.builds.dotnet_config import Config, ConfigEntry, ProcessConfig
from confman_tui.observer.builds.node_settings import is_secret_setting, value_of

_OF_THE_LAUNCHER = re.compile(
    r"urls|publicendpoint|contentroot|environment|blobstore:clustertoken|(members|kestrel:endpoints)(:.*)?"
)
_WORD = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+")
"""A word of a name: ``HttpPort``, ``HTTP_PORT`` and ``http-port`` have the word "port", but ``Transport`` has not."""
_PORT_WORD = re.compile(r"(https?)?ports?")
_ADDRESS_WORD = re.compile(r"(host|hostname|server|peer|member|node|seed|endpoint|url|uri|addr|address)(e?s)?")
_PLACE_IN_TEXT = re.compile(
    r"""
    ://                                                          # a URL
    | \blocalhost\b | \b\d{1,3}(\.\d{1,3}){3}\b | ::1\b          # a host
    | (^|[=,;@\s]) ([a-z*+\[][\w.:\]-]*)? :\d{2,5} ($|[/,;\s])   # a host and a port, but no time such as 00:00:30
    | \b(host|server|port)\s*=                                   # a connection string
    | (^|[=,;]|unix:|file:) \s*["']? [/~]                        # an absolute path
    | (^|[=/]) \.\. (/|$)                                        # a path that leaves the node's folder
    """,
    re.IGNORECASE | re.VERBOSE,
)


class PortableSettings(NamedTuple):
    kept: Config
    left_out: tuple[str, ...]
    """The names of those that may name a place, apart from secrets and the ones that the launcher always sets."""


def portable_settings(of_nodes: Sequence[ProcessConfig], ports: Collection[int]) -> PortableSettings:
    """Return the settings on which the nodes agree, and else those of ``appsettings.json``. ``ports`` are theirs."""
    first, *others = of_nodes
    common = dict(first.of_base_file)
    for key, entry in first.in_effect.items():
        if all(key in other.in_effect and other.in_effect[key].text == entry.text for other in others):
            common[key] = entry

    kept = {}
    left_out = []
    for key, entry in common.items():
        if _OF_THE_LAUNCHER.fullmatch(key):
            continue
        if not _may_name_a_place(entry, ports):
            kept[key] = entry
        elif not is_secret_setting(entry.name):
            left_out.append(entry.name)
    return PortableSettings(kept, tuple(left_out))


def _may_name_a_place(entry: ConfigEntry, ports: Collection[int]) -> bool:
    """A boolean never does. A number does if it is called a port, or is one of the nodes'. A text also does if it is
    called an address, or looks like an address or like a path outside the node's folder."""
    value = value_of(entry.text)
    if isinstance(value, bool) or not entry.text:
        return False
    words = [word.lower() for word in _WORD.findall(entry.name)]
    if any(map(_PORT_WORD.fullmatch, words)):
        return True
    if value is not None:
        return value in ports
    return any(map(_ADDRESS_WORD.fullmatch, words)) or _PLACE_IN_TEXT.search(entry.text) is not None
