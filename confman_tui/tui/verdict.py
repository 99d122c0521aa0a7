"""How a run ended: its mark, and its figures in one line, the verdict first."""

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
    """``✓`` passed, ``✗`` failed, ``▲`` its figures say less, ``■`` stopped early."""
    return STOPPED if verdict.why in (STOPPED_EARLY, STOPPED_IN_WARMUP) else _MARKS[verdict.state]


def style(verdict: Verdict, look: Look) -> str:
    """The style of the mark."""
    if verdict.state is State.FAILED:
        return f"bold {look.alarm}"
    return look.good if verdict.state is State.PASSED else f"bold {look.warn}"


def parts(ended: ScenarioResult | DrillEnded | Series, name: str, look: Look) -> list[Part]:
    """``✓ write-10u passed``, ``116.6 req/s``, …, ``0 of 1,758 acknowledged writes lost``; the verdict and what became
    of the writes give way last."""
    verdict = verdict_of(ended)
    head = " ".join(filter(None, (mark(verdict), clean(name), opening(verdict))))
    hit = not isinstance(ended, Series) and ended.stall is not None and ended.stall.users > 0
    # a warning's reason gives way before write downtime and client stall do; a failure's reason never does
    short = f"{mark(verdict)} {clean(name)} passed (warnings)" if hit and verdict.state is State.MARKED else ""
    found = [Part(head, style(verdict, look), 0, short, Topic.LOST_WRITES + 1)]
    for metric in headline_metrics(ended):
        urgent = hit and metric.topic in (Topic.CLIENT_STALL, Topic.DOWNTIME)  # after an incident, more than speed
        rank = Topic.LOST_WRITES if urgent else metric.topic
        found.append(Part(clean(metric.text), look.text, rank, clean(metric.short or metric.text), Topic.OTHER + 1))
    return found


def sentence(ended: ScenarioResult | DrillEnded | Series) -> tuple[str, Tone]:
    """The same in full, for the top of a dialog."""
    verdict = verdict_of(ended)
    return f"{mark(verdict)} {headline(ended)}", TONES[verdict.state]
