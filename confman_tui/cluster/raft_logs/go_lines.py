"""Splits a line of Go's common loggers into the logger's name and the message."""

from __future__ import annotations

import json
import re
from typing import NamedTuple

_TIME = r"(?:raft)?[0-9]{1,4}[:/-][0-9:/.,TZ+-]{2,40}(?:[AP]M)?"
_LEVEL = r"(?i:trace|debug?|dbg|info?|warn(?:ing)?|wrn|err(?:or?)?)(?:\[[0-9:.TZ+-]{1,40}\])?|[DINWE] \|"
_CALLER = r"[\w./@-]{1,100}\.go:[0-9]+"
_GLOG_PREFIX = rf"[IWE][0-9]{{4}} [0-9:.]+ +[0-9]+ {_CALLER}"
_TEXT_LINE = re.compile(
    rf" {{0,8}}(?:\[?(?:{_GLOG_PREFIX}|{_TIME}|{_LEVEL}|{_CALLER}|raft)\]?:?\s+){{1,6}}"
    r"(?:(?!raft\.node:)(?P<logger>[\w.-]{1,60}): )?(?P<message>.*)"
)
_LOGFMT_LINE = re.compile(r'(?:time|ts)=\S+ level=\w+ msg="(?P<message>[^"]*)"(?: (?:module|component)=raft)?')
_JSON_ENVELOPE = frozenset({"level", "ts", "time", "timestamp", "caller", "logger", "module", "msg", "message"})


class GoLine(NamedTuple):
    logger: str
    """Empty if the line names none."""
    message: str
    """With its fields, as in ``election won: term=4 tally=2``, also if the line is JSON."""

    @property
    def may_be_from_raft(self) -> bool:
        return not self.logger or self.logger.endswith("raft")


def split_go_line(text: str) -> GoLine | None:
    """Return None if the format is unknown."""
    if text.startswith("{"):
        return _split_json(text)
    if found := _TEXT_LINE.match(text):
        return GoLine(found["logger"] or "", found["message"])
    if found := _LOGFMT_LINE.fullmatch(text):
        return GoLine("", found["message"])
    return None


def _split_json(text: str) -> GoLine | None:
    try:
        logged = {name.removeprefix("@"): value for name, value in json.loads(text).items()}
    except (ValueError, RecursionError):
        return None
    message = str(logged.get("msg") or logged.get("message") or "")
    fields = []
    for name, value in logged.items():
        if name in _JSON_ENVELOPE:
            continue
        plain = value.get("Address", "") if isinstance(value, dict) else value  # HashiCorp's `Server`
        fields.append(f'{name}="{plain}"')
    if fields:
        message += ": " + " ".join(fields)
    return GoLine(str(logged.get("logger") or logged.get("module") or ""), message)
