"""Parsers of paths, ports and addresses, and of number pairs (terminal size, election timeout)."""

import os
import re
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from confman_tui.settings.values.input_text import describe_character, normalise_input, quote_input
from confman_tui.settings.values.numbers import AmbiguousNumberError, integer_parser, split_list
from confman_tui.settings.values.strings import text
from confman_tui.settings.values.times import seconds

_INVISIBLE_CHARACTERS = r"\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060\ufeff"
_UNPRINTABLE = re.compile(rf"[\x00-\x1f\x7f-\x9f{_INVISIBLE_CHARACTERS}]")
_OUTER_BLANKS = re.compile(rf"\A[\s{_INVISIBLE_CHARACTERS}]+|[\s{_INVISIBLE_CHARACTERS}]+\Z")


def _parse_path(value: str, kind: str) -> Path:
    """Parse the path of a file or folder (``kind``), which need not exist, expanding ``~``. Stray spaces and quotes
    are dropped unless that exact path exists."""
    try:
        if value and os.path.lexists(exact := Path(value).expanduser()):
            return exact
        name = _OUTER_BLANKS.sub("", value)
        if quoted := re.fullmatch(r"""(["'])(.*)\1""", name):
            name = quoted[2]
        if not name or "\0" in name:
            raise ValueError(f"{quote_input(value)} must be the path of a {kind}")
        path = Path(name).expanduser()
        if stray := _UNPRINTABLE.search(path.name if os.path.lexists(path.parent) else name):
            raise ValueError(
                f"{quote_input(value)} must be the path of a {kind} without {describe_character(stray[0])}"
            )
        return path
    except RuntimeError as error:
        raise ValueError(f"{quote_input(value)} names a home folder that is not known") from error


def parse_folder_path(value: str) -> Path:
    return _parse_path(value, "folder")


def parse_file_path(value: str) -> Path:
    return _parse_path(value, "file")


def urls(value: str) -> str:
    """Strip spaces and quotes from comma-separated addresses, which `confman_tui.clients.addresses` parses."""
    return text(",".join(normalise_input(part) for part in normalise_input(value).split(",")))


def add_missing_url_schemes(addresses: str, *, tls: bool) -> str:
    scheme = "https://" if tls else "http://"
    parts = map(normalise_input, addresses.split(","))
    return ",".join(scheme + part if re.fullmatch(r"[^/]+:[0-9]+/?", part) else part for part in parts)


def parse_server_name(value: str) -> str:
    """Parse the host name or IP address to expect in a server's TLS certificate."""
    name = normalise_input(value)
    # These match "server.dc1.consul" or "10.0.0.1", and "fe80::1".
    host_name_or_ipv4 = r"(?=.{1,253}$)[\w-]{1,63}(\.[\w-]{1,63})*"
    ipv6 = r"[0-9a-f]{0,4}(:[0-9a-f]{0,4}){2,7}"
    if not re.fullmatch(f"(?ai){host_name_or_ipv4}|{ipv6}", name):
        raise ValueError(f"{quote_input(value)} must be a host name without scheme or port, such as server.dc1.consul")
    return name


def parse_terminal_size(value: str) -> tuple[int, int]:
    if size := re.fullmatch(r"(?a)([0-9]{1,4}) ?[x×*] ?([0-9]{1,4})", normalise_input(value).lower()):
        columns = int(size[1])
        rows = int(size[2])
        if 60 <= columns <= 250 and 20 <= rows <= 100:
            return columns, rows
    raise ValueError(f"{quote_input(value)} must be columns and rows from 60x20 to 250x100, such as 120x40")


def ports(value: str) -> tuple[int, ...]:
    """Parse one to nine different ports, or ``auto`` (an empty tuple: free ports are chosen)."""
    if normalise_input(value).lower() == "auto":
        return ()
    parse_port = integer_parser(1, 65_535)
    example = "6100,6200,6300"
    try:
        numbers = tuple(parse_port(part) for part in split_list(value, parse_port, example))
    except AmbiguousNumberError:
        raise
    except ValueError:
        numbers = ()
    if not 0 < len(numbers) <= 9 or len(set(numbers)) != len(numbers):
        allowed = f"auto, or one to nine different ports from 1 to 65535, such as {example}"
        raise ValueError(f"{quote_input(value)} must be {allowed}")
    return numbers


def address(lowest_port: int) -> Callable[[str], tuple[str, int]]:
    """Return a parser for ``HOST:PORT`` or ``[IPV6]:PORT`` that rejects ports below ``lowest_port``."""
    zero = ", or 0 for a free one" if lowest_port == 0 else ""
    allowed = f"HOST:PORT, such as 10.0.0.1:5557, with a port from 1 to 65535{zero}"

    def parse(value: str) -> tuple[str, int]:
        # Matches "10.0.0.1:5557", "*:5557" and "[fe80::1%eth0]:5557".
        match = re.fullmatch(
            r"([A-Za-z0-9][A-Za-z0-9._-]{0,252}|\*|\[[0-9A-Fa-f:.]{2,45}(?:%[A-Za-z0-9._-]{1,15})?\]):([0-9]{1,5})",
            normalise_input(value),
        )
        if match is None or not lowest_port <= int(match[2]) <= 65535:
            raise ValueError(f"{quote_input(value)} must be {allowed}")
        return match[1].strip("[]"), int(match[2])

    return parse


def format_host_port(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def election_timeout(value: str) -> tuple[int, int]:
    """Parse a range of milliseconds such as ``150-300``. A single time T means the range from T to twice T."""
    low, dash, high = normalise_input(value).partition("-")
    parse_seconds = seconds(0.05, 60.0, "", default_unit="ms")
    with suppress(ValueError):
        low_ms = round(parse_seconds(low) * 1000)
        high_ms = round(parse_seconds(high) * 1000) if dash else 2 * low_ms
        if 0 < low_ms < high_ms:
            return low_ms, high_ms
    allowed = "a time in ms from 50 to 60000 or two, the lower one first, such as 500 or 150-300"
    raise ValueError(f"{quote_input(value)} must be {allowed}")
