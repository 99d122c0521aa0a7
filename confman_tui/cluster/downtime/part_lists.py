"""Cuts, adds up and words the parts of write downtime."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from confman_tui.cluster.downtime.write_window import DowntimePart, DowntimeReason

_MAX_PARTS_IN_TEXT = 5
_SLIVER_S = 0.5


def fitted(parts: Sequence[DowntimePart], seconds: float) -> tuple[DowntimePart, ...]:
    """Return the parts of the first ``seconds``. If they are shorter than that, the last one goes on."""
    for position, part in enumerate(parts):
        if part.seconds >= seconds or position == len(parts) - 1:
            return (*parts[:position], replace(part, seconds=seconds))
        seconds -= part.seconds
    return ()


def latest_parts(parts: Sequence[DowntimePart], seconds: float) -> tuple[DowntimePart, ...]:
    """Return the parts of the last ``seconds``, without a sliver of an earlier part."""
    latest = fitted(parts[::-1], max(0.0, seconds - _SLIVER_S))
    return fitted(latest, seconds)[::-1]


def totals_by_cause(parts: Iterable[DowntimePart]) -> list[DowntimePart]:
    """Return one part for each cause, in the order in which they first occur."""
    totals: dict[DowntimePart, float] = {}
    for part in parts:
        cause = replace(part, seconds=0.0)
        totals[cause] = totals.get(cause, 0.0) + part.seconds
    return [replace(cause, seconds=seconds) for cause, seconds in totals.items()]


def longest_cause(parts: Iterable[DowntimePart]) -> DowntimePart | None:
    return max(totals_by_cause(parts), key=lambda part: part.seconds, default=None)


def main_reason(parts: Sequence[DowntimePart], reason: DowntimeReason | None) -> DowntimeReason | None:
    """Return the cause that lasted longest. ``reason`` stands in where the parts were not recorded."""
    longest = longest_cause(parts)
    return reason if longest is None else longest.reason


def parts_text(parts: Sequence[DowntimePart], reason: DowntimeReason | None = None) -> str:
    """Return a text such as ``writes were refused for 8.00 s, then no leader for 1.20 s``."""
    if not parts:
        return "" if reason is None else reason.text
    if len(parts) == 1:
        return parts[0].text
    if len(parts) > _MAX_PARTS_IN_TEXT:
        return f"in {len(parts)} parts, {totals_text(parts)}"
    return ", then ".join(_texts_with_lengths(parts))


def parts_text_with_advice(parts: Sequence[DowntimePart], reason: DowntimeReason | None) -> str:
    main = main_reason(parts, reason)
    return "; ".join(filter(None, (parts_text(parts, reason), "" if main is None else main.advice)))


def totals_text(parts: Iterable[DowntimePart]) -> str:
    return ", ".join(_texts_with_lengths(sorted(totals_by_cause(parts), key=lambda part: -part.seconds)))


def _texts_with_lengths(parts: Iterable[DowntimePart]) -> list[str]:
    """Round the parts' ends instead of their lengths, so that the printed lengths add up to the printed total. A part
    of which nothing is known is left out."""
    texts = []
    start = 0.0
    for part in parts:
        end = start + part.seconds
        if part.text:
            texts.append(f"{part.text} for {round(end, 2) - round(start, 2):,.2f} s")
        start = end
    return texts
