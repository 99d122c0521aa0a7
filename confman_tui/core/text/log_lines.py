"""Recognizes the level, time and message of a line in a server's log, in the formats that Raft servers use."""

import contextlib
import re
from datetime import datetime

from confman_tui.core.nesting import parse_json
from confman_tui.core.node_log import LogLevel

_LEVEL_BY_WORD = {
    **dict.fromkeys(("trace", "trac", "trce", "trc", "vrb", "debug", "debu", "dbg", "dbug"), LogLevel.DEBUG),
    **dict.fromkeys(("info", "inf", "notice"), LogLevel.INFO),
    **dict.fromkeys(("warning", "warn", "wrn"), LogLevel.WARNING),
    **dict.fromkeys(("error", "erro", "eror", "err", "fail", "severe", "dpanic"), LogLevel.ERROR),
    **dict.fromkeys(("fatal", "fata", "ftl", "panic", "pani", "pnc", "critical", "crit"), LogLevel.FATAL),
}
"""Has the short words that logrus, zerolog, log15 and tint write to a terminal."""
_LEVEL_BY_LETTER = {
    "D": LogLevel.DEBUG,
    "I": LogLevel.INFO,
    "N": LogLevel.INFO,
    "W": LogLevel.WARNING,
    "E": LogLevel.ERROR,
    "F": LogLevel.FATAL,
    "C": LogLevel.FATAL,
}
_WORDS = "|".join(_LEVEL_BY_WORD)
_LEVEL = re.compile(
    rf'(?i:(?:level|lvl|severity)"?[:=] ?"?({_WORDS})\b|^(?:==> )?({_WORDS})[: \t]|\[({_WORDS}) *\]'
    rf"|^\d\S*\t({_WORDS})\t)|\b({_WORDS.upper()})\b"
)
"""A level as a word, as in ``{"level":"info"``, ``Error: in use``, ``[ERROR] http:`` or ``[10:00:00 INF]``, or between
tabs after the time. A word in small letters counts only in such a place, not within a sentence."""
_LEVEL_LETTER = re.compile(r"([IWEF])\d{4} \d\d:\d\d:|[\d-]{10} [\d:.]+ ([DINWEC]) \| ")
"""The beginning of a line of glog, ``E0102 15:04:05.000000 1 main.go:1] no disk``, and of etcd 3.4,
``2026-01-01 00:00:00.000000 C | etcdmain: no disk``."""
_PREFIX_CHARS = 120
_TIMED_PREFIX = re.compile(
    r"^\s*\[?(?:(?:[A-Z][a-z]{2} +\d+|[\d/-]*)[T ]?\d\d:\d\d:\d\d[\d.,]*(?:Z|[+-][\d:]+)?|\d\d?:\d\d[AP]M)\]?[ \t]+"
    rf"(?:\[?(?:{_WORDS.upper()})\]?[ \t]+(?:\| )?|(?:{_WORDS})\t)?"
)
"""The time and the level before a message, as in ``2026/01/01 00:00:00 ERRO no disk`` or ``3:04PM TRC polled``."""
_LOGRUS_PREFIX = re.compile(rf"(?:{_WORDS.upper()}) *\[[^\]]*\d[^\]]*\] ")
"""Such as ``ERRO[0000]``; the brackets hold the seconds since the start, or a time."""
_TIME = re.compile(r"(\d{4})[-/](\d\d)[-/](\d\d)[T ](\d\d:\d\d:\d\d[.,]\d+(?:Z|[+-]\d\d:?\d\d)?)")
"""A date and a time with a fraction of a second, such as ``2026-12-31T07:00:00.100Z``."""
_WHOLE_SECOND = re.compile(r"(\d{4})[-/](\d\d)[-/](\d\d)[T ](\d\d:\d\d:\d\d(?:Z|[+-]\d\d:?\d\d)?)(?![.,]\d)")
"""A date and a time without a fraction, as in ``raft2026/12/31 07:22:45 INFO:``."""
_JSON_TIME_KEY = re.compile(r'[{,] ?"(?:@timestamp|timestamp|ts|time)": ?')
"""What precedes the time in a JSON line such as ``{"level":"warn","ts":"2026-12-26T11:54:58.5Z"}``."""
_EPOCH_SECONDS = re.compile(r"\d{10}\.\d+")
_LEADING_TIME = re.compile(
    r'^(\s*(?:\[|raft|[IWEF]|(?:level=\w+ )?(?:time|ts|t)="?|[A-Z]{4} *\[)?)'
    r"(?:(?:[A-Z][a-z]{2} +\d+|[\d/-]*)[T ]?\d\d:\d\d:\d\d[\d.,]*|\d\d?:\d\d[AP]M|(?<=[A-Z]\[)\d+)"
)
"""The time in ``[2026-12-31T03:47:42.708Z INF]``, ``raft2026/12/31 07:22:45``, ``time="…"`` or ``ERRO[0012]``."""
_JSON_TIME = re.compile(r'"[^"]*"|[\d.]+')
_RECORDED_AT = r"\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-]\d\d:?\d\d)"
_COLLECTOR_PREFIX = re.compile(
    r"(?:(?!(?:debug|info|warn|warning|error) )[a-z][\w.-]{0,199} +\| "  # Docker Compose
    r"|\[pod/[\w./-]{1,400}\] "  # kubectl logs --prefix
    rf"|(?:[A-Z][a-z]{{2}} +\d\d? [\d:.]{{8,15}}|{_RECORDED_AT}) [\w.-]{{1,100}} [\w.@-]{{1,100}}\[\d+\]: "  # journal
    rf"|{_RECORDED_AT} std(?:out|err) F "  # a container runtime's file
    r"|[\d-]{10}T[\d:]{8}\.\d{9}Z (?=[{ ]|\[?\d|raft\d)"  # docker logs --timestamps
    r'| {4}(?=\{"@)'  # Consul indents its JSON
    r"){1,3}"
)
"""What log collectors put before a server's line, up to three in a row:

- ``etcd1-1  | {"level":"info"}``
- ``[pod/etcd-0/etcd] {"level":"info"}``
- ``Dec 31 07:22:47 db1 etcd[812]: raft2026/12/31 07:22:47 INFO:``
- ``2026-12-31T07:22:47.672000000Z stderr F {"level":"info"}``
- ``2026-12-31T07:22:47.672000000Z {"level":"info"}``
"""
ZONE_STEP_S = 900.0
"""Time zones differ by multiples of this."""
_LOGGER_NAME = re.compile(r"^[\w./]+: ")
_EXCEPTION = re.compile(
    r"(Unhandled exception\. |Exception in thread .*? )?[\w.`+]*(Exception|Error)\b( \(\w+\)| \[\w+\])?(:|$)"
    r"|(Err|[\w.]*(Exception|Error))\((?![{.]|0x)"
)
"""Such as ``KeyError: 'term'``, ``Unhandled exception. System.OutOfMemoryException: no``, ``OSError(28, 'No space')``
or Rust's ``Err(NoSpace)``, but not Go's frame ``main.NewError(0x1)``."""
_PART_OF_TRACE = re.compile(
    r"\s+(at |File \"|--- |\.\.\. \d+ more|\d+: )|\t|goroutine \d|created by |\[signal |Traceback \(|[\w./*()-]+\(.*\)$"
    r"|Caused by:$|[Ss]tack backtrace:$"
)
"""Such as ``   at System.Net.Socket.ConnectAsync()``, ``goroutine 1 [running]:``, or any line after a tab."""
_CONTROL_CHARACTERS = re.compile(r"\x1b\[[0-?]*[ -/]*[@-~]|[\x00-\x08\x0a-\x1f\x7f-\x9f\u2028\u2029\u202a-\u202e]")
"""A terminal's escape sequence, such as ESC[31m for red; a control character other than a tab; or one of Unicode's line
separators and marks that override the direction of text."""


def printable(line: str) -> str:
    """Remove colour codes and other control characters, except tabs."""
    return _CONTROL_CHARACTERS.sub("", line)


def level_of(line: str) -> LogLevel | None:
    """Return the level that a line states; None if it has none, like the continuation of a message."""
    if found := _LEVEL_LETTER.match(line):
        return _LEVEL_BY_LETTER[found[1] or found[2]]
    if found := _LEVEL.search(line, 0, _PREFIX_CHARS):
        return _LEVEL_BY_WORD[found[found.lastindex or 0].lower()]
    return None


def without_collector_prefix(line: str) -> str:
    """Remove what Docker Compose, the journal and their like put before a server's line."""
    found = _COLLECTOR_PREFIX.match(line)
    return line[found.end() :] if found else line


def time_of(line: str) -> float | None:
    """Return the time that a line states, in epoch seconds; None without a date or a fraction of a second."""
    start = _start_of_time(line)
    if start and (found := _EPOCH_SECONDS.match(line, start)):
        return float(found[0])
    return _epoch_seconds(_TIME.search(line, start, start + _PREFIX_CHARS))


def whole_second_of(line: str) -> float | None:
    """Like `time_of`, for a line whose time has no fraction of a second."""
    start = _start_of_time(line)
    return _epoch_seconds(_WHOLE_SECOND.search(line, start, start + _PREFIX_CHARS))


def without_time(line: str) -> str:
    """Remove the time at which a line was logged. A time that its message mentions stays."""
    if start := _start_of_time(line):
        return line[:start] + _JSON_TIME.sub("", line[start:], count=1)
    return _LEADING_TIME.sub(r"\1", line)


def _start_of_time(line: str) -> int:
    """Return where the time of a JSON line begins, or else 0. It can be anywhere: HashiCorp's logger sorts the keys."""
    found = _JSON_TIME_KEY.search(line) if line.startswith("{") else None
    return found.end() if found else 0


def _epoch_seconds(found: re.Match[str] | None) -> float | None:
    if found:
        with contextlib.suppress(ValueError, OverflowError, OSError):
            return datetime.fromisoformat("{}-{}-{}T{}".format(*found.groups())).timestamp()
    return None


def whole_zones_s(difference_s: float) -> float:
    """Return the part of a difference between two clocks that time zones can explain."""
    return round(difference_s / ZONE_STEP_S) * ZONE_STEP_S


def is_exception(line: str) -> bool:
    """Return whether a line begins with an exception of .NET, Java, Node.js or Python, or with Rust's ``Err``."""
    return _EXCEPTION.match(line) is not None


def is_part_of_trace(line: str) -> bool:
    """Return whether a line looks like a part of a stack trace or of a list of causes, and so states no level.

    It may still say what went wrong: only `stack_traces.find_frames` tells which lines can be left out.
    """
    return _PART_OF_TRACE.match(line) is not None


def continues_message(line: str) -> bool:
    """Return whether a line belongs to the message before it, as an exception and its stack trace do."""
    if is_part_of_trace(line) or is_exception(line):
        return True
    return line.startswith((" ", "--- ", "Caused by: ")) and level_of(line) is None


def message_of(line: str) -> str:
    """Return a line without its time, level and logger; of a JSON line, the message and the error."""
    if line.startswith("{"):
        with contextlib.suppress(ValueError, TypeError):
            logged = parse_json(line)
            fields = [str(logged[name]) for name in ("msg", "message", "@message", "error") if name in logged]
            return printable(": ".join(fields)) or line
    if prefix := _LOGRUS_PREFIX.match(line, 0, _PREFIX_CHARS):
        return " ".join(line[prefix.end() :].split())  # the message is padded, so that its fields are aligned
    text, timed = _TIMED_PREFIX.subn("", line)
    return (_LOGGER_NAME.sub("", text) if timed else text).strip()
