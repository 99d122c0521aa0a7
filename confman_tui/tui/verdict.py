"""Formats a run's verdict: its glyph, its style, and a line with the headline metrics."""

from __future__ import annotations

from confman_tui.results.headline import TONES, headline, headline_metrics, opening
from confman_tui.results.headline_metric import Topic
from confman_tui.results.model import DrillEnded, ScenarioResult, Series
from confman_tui.results.tables.model import Tone
from confman_tui.results.verdict import STOPPED_EARLY, STOPPED_IN_WARMUP, State, Verdict, verdict_of
from confman_tui.tui.colours import Look
from confman_tui.tui.text import Part, clean

STOPPED = "■"
_MARKS = {State.PASSED: "✓", State.FAILED: "✗", State.MARKED: "▲", State.NOT_JUDGED: "▲", State.OVER_LIMIT: "↑"}


def mark(verdict: Verdict) -> str:
    """Return ``✓`` passed, ``✗`` failed, ``▲`` warnings or inconclusive, ``■`` stopped or ``↑`` over limit."""
    return STOPPED if verdict.why in (STOPPED_EARLY, STOPPED_IN_WARMUP) else _MARKS[verdict.state]


def style(verdict: Verdict, look: Look) -> str:
    if verdict.state is State.FAILED:
        return f"bold {look.alarm}"
    return look.good if verdict.state is State.PASSED else f"bold {look.warn}"


def parts(ended: ScenarioResult | DrillEnded | Series, name: str, look: Look) -> list[Part]:
    """Return the verdict and headline metrics as line parts; verdict and lost-write count are dropped last."""
    verdict = verdict_of(ended)
    head = " ".join(filter(None, (mark(verdict), clean(name), opening(verdict))))
    hit = not isinstance(ended, Series) and ended.stall is not None and ended.stall.users > 0
    # a warning's reason is dropped before write downtime and client stall are; a failure's reason never is
    short = f"{mark(verdict)} {clean(name)} passed (warnings)" if hit and verdict.state is State.MARKED else ""
    found = [Part(head, style(verdict, look), 0, short, Topic.LOST_WRITES + 1)]
    for metric in headline_metrics(ended):
        urgent = hit and metric.topic in (Topic.CLIENT_STALL, Topic.DOWNTIME)  # after an incident, more than speed
        rank = Topic.LOST_WRITES if urgent else metric.topic
        found.append(Part(clean(metric.text), look.text, rank, clean(metric.short or metric.text), Topic.OTHER + 1))
    return found


def sentence(ended: ScenarioResult | DrillEnded | Series) -> tuple[str, Tone]:
    """Return the verdict and headline metrics as one sentence with its tone, for the top of a dialog."""
    verdict = verdict_of(ended)
    return f"{mark(verdict)} {headline(ended)}", TONES[verdict.state]
