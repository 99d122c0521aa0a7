"""Splits a line of Go's common loggers into the logger's name and the message."""

import re
from typing import NamedTuple

from confman_tui.core.nesting import parse_json
from confman_tui.core.text.log_lines import without_collector_prefix

_TIME = r"(?:raft)?[0-9]{1,4}[:/-][0-9:/.,TZ+-]{2,40}(?:[AP]M)?"
_LEVEL = r"(?i:trace|debug?|dbg|info?|warn(?:ing)?|wrn|err(?:or?)?)(?:\[[0-9:.TZ+-]{1,40}\])?|[DINWE] \|"
_CALLER = r"[\w./@-]{1,100}\.go:[0-9]+"
_GLOG_PREFIX = rf"[IWE][0-9]{{4}} [0-9:.]+ +[0-9]+ {_CALLER}"
# Matches: raft2026/12/31 07:22:45 INFO: bca98a42d68bca8f became leader at term 3
# Matches: 2026-12-31T07:22:57.357Z [INFO]  storage.raft: election won: term=4 tally=2
# Matches: I1231 07:22:47.672871      17 log.go:34] 1234 became leader at term 7
_TEXT_LINE = re.compile(
    rf" {{0,8}}(?:\[?(?:{_GLOG_PREFIX}|{_TIME}|{_LEVEL}|{_CALLER}|raft)\]?:?\s+){{1,6}}"
    r"(?:(?!raft\.node:)(?P<logger>[\w.-]{1,60}): )?(?P<message>.*)"
)
"""Up to six prefixes in any order (such as time, level and source file), the logger's name if any, and the message."""
# Matches: time="2026-12-31T07:22:47Z" level=info msg="1234 became leader at term 7" module=raft
_LOGFMT_LINE = re.compile(r'(?:time|ts)=\S+ level=\w+ msg="(?P<message>[^"]*)"(?P<fields>(?: [\w.-]+=.*)?)')
_LOGFMT_LOGGER = re.compile(r" (?:module|component|logger)=(\S+)")
_JSON_ENVELOPE = frozenset({"level", "ts", "time", "timestamp", "caller", "logger", "module", "msg", "message"})


class GoLine(NamedTuple):
    logger: str
    """Empty if the line names none."""
    message: str
    fields: str = ""
    """The fields that the format keeps apart from the message, each after a space: `` term="4" tally="2"``."""

    @property
    def may_be_from_raft(self) -> bool:
        return not self.logger or self.logger.endswith("raft")

    @property
    def message_with_fields(self) -> str:
        """As in ``election won: term=4 tally=2``, whatever the line's format."""
        return f"{self.message}:{self.fields}" if self.fields else self.message


def split_go_line(text: str) -> GoLine | None:
    """Split a line in JSON, plain text or logfmt. Return None if the format is unknown."""
    text = without_collector_prefix(text)
    if text.startswith("{"):
        return _split_json(text)
    if found := _TEXT_LINE.match(text):
        message, tab, fields = found["message"].partition("\t{")  # zap's console format
        return GoLine(found["logger"] or "", message, _fields_text(_json_object("{" + fields)) if tab else "")
    if found := _LOGFMT_LINE.fullmatch(text):
        logger = _LOGFMT_LOGGER.search(found["fields"])
        return GoLine(logger[1] if logger else "", found["message"], found["fields"])
    return None


def _split_json(text: str) -> GoLine | None:
    logged = _json_object(text)
    if not logged:
        return None
    message = str(logged.get("msg") or logged.get("message") or "")
    return GoLine(str(logged.get("logger") or logged.get("module") or ""), message, _fields_text(logged))


def _json_object(text: str) -> dict[str, object]:
    try:
        return {name.removeprefix("@"): value for name, value in parse_json(text).items()}
    except ValueError:
        return {}


def _fields_text(logged: dict[str, object]) -> str:
    fields = []
    for name, value in logged.items():
        if name in _JSON_ENVELOPE:
            continue
        plain = value.get("Address", "") if isinstance(value, dict) else value  # HashiCorp's `Server`
        fields.append(f' {name}="{plain}"')
    return "".join(fields)
