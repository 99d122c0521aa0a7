"""The events at which a step of a fault schedule begins (``after``) or ends (``until``), such as ``election + 20
writes``. Each of the events is awaited in turn."""

import re
from dataclasses import dataclass
from enum import StrEnum

from confman_tui.settings.values import quote_input, seconds

STEP_PREFIX = "step:"
TIME_PATTERN = r"[0-9.]+ ?(?:ms|s|m|h)?"
MAX_WRITES = 1_000_000
_MAX_WAITS = 10
_ALLOWED = f"effect, election, undo, recovery, N writes, {STEP_PREFIX}N or a time with its unit"
_SYNONYMS = {"elected": "election", "recovered": "recovery", "undone": "undo"}
parse_duration = seconds(0.0, 86_400.0, "more than 0 and at most 24 h")


class WaitKind(StrEnum):
    EFFECT = "effect"
    """The previous step has taken effect; in ``until``, the step itself."""
    ELECTION = "election"
    """Another leader was elected since the latest step."""
    UNDO = "undo"
    """The faults of the earlier steps were undone, as far as they end by themselves."""
    RECOVERY = "recovery"
    """After `UNDO`, their nodes have recovered and a write was acknowledged."""
    WRITES = "writes"
    STEP = "step"
    """The step with this number has taken effect, or was skipped."""
    TIME = "time"


@dataclass(frozen=True, slots=True)
class Wait:
    kind: WaitKind
    number: int = 0
    """How many writes, or which step (from 1)."""
    or_s: float | None = None
    """The seconds after which the schedule goes on without the event; for `WaitKind.TIME`, that time."""

    def __str__(self) -> str:
        if self.kind is WaitKind.TIME:
            return format_time(self.or_s or 0.0)
        return self.event_text if self.or_s is None else f"{self.event_text} or {format_time(self.or_s)}"

    @property
    def event_text(self) -> str:
        if self.kind is WaitKind.WRITES:
            return "1 write" if self.number == 1 else f"{self.number} writes"
        return f"{STEP_PREFIX}{self.number}" if self.kind is WaitKind.STEP else str(self.kind)


Waits = tuple[Wait, ...]


def parse_waits(text: str) -> Waits:
    """Parse events that are joined by ``+``. Raises ValueError."""
    parts = text.lower().split("+")
    if len(parts) > _MAX_WAITS:
        raise ValueError(f"a step waits for at most {_MAX_WAITS} events in turn")
    return tuple(_parse_wait(part.strip()) for part in parts)


def format_waits(waits: Waits) -> str:
    return " + ".join(map(str, waits))


def format_time(secs: float) -> str:
    ms = round(secs * 1000, 6)
    return f"{ms:.6f}".rstrip("0").rstrip(".") + "ms" if 0 < secs < 1 else f"{secs:.9f}".rstrip("0").rstrip(".") + "s"


def _parse_wait(text: str) -> Wait:
    if re.fullmatch(r"(?a)[0-9.]+ ?(?:ms|s|m|h)", text):
        return Wait(WaitKind.TIME, or_s=round(parse_duration(text), 9))
    event, has_limit, limit = text.partition(" or ")
    or_s = round(parse_duration(limit), 9) if has_limit else None
    event = _SYNONYMS.get(event, event)
    if event in (WaitKind.EFFECT, WaitKind.ELECTION, WaitKind.UNDO, WaitKind.RECOVERY):
        return Wait(WaitKind(event), or_s=or_s)
    if match := re.fullmatch(r"(?a)([0-9]{1,20}) ?writes?", event):
        if not 1 <= int(match[1]) <= MAX_WRITES:
            raise ValueError(f"a step waits for 1 to {MAX_WRITES:,} writes")
        return Wait(WaitKind.WRITES, int(match[1]), or_s)
    if match := re.fullmatch(rf"(?a){STEP_PREFIX}([1-9][0-9]{{0,3}})", event):
        return Wait(WaitKind.STEP, int(match[1]), or_s)
    raise ValueError(f"{quote_input(event)} is not an event; the events are {_ALLOWED}")
