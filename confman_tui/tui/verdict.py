"""Formats a run's verdict: its glyph, its style, and a line with the headline metrics."""

from __future__ import annotations

from confman_tui.presentation.headline import TONE_BY_STATE, headline, headline_metrics, verdict_prefix
from confman_tui.presentation.headline import verdict_glyph as verdict_glyph
from confman_tui.presentation.tables.model import Tone
from confman_tui.results.headline_metric import HeadlineTopic
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult
from confman_tui.results.verdict import State, Verdict, verdict_of
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.text import Part, clean


def verdict_style(verdict: Verdict, look: ThemeStyles) -> str:
    if verdict.state is State.FAILED:
        return f"bold {look.alarm}"
    return look.good if verdict.state is State.PASSED else f"bold {look.warn}"


def verdict_parts(result: ScenarioResult | DrillEnded | RunSeries, name: str, look: ThemeStyles) -> list[Part]:
    """Return the verdict and headline metrics as parts of a line. A narrow line drops verdict and lost writes last."""
    verdict = verdict_of(result)
    head = " ".join(filter(None, (verdict_glyph(verdict), clean(name), verdict_prefix(verdict))))
    hit = not isinstance(result, RunSeries) and result.stall is not None and result.stall.users > 0
    # a warning's reason is dropped before write downtime and client stall are; a failure's reason never is
    short = (
        f"{verdict_glyph(verdict)} {clean(name)} passed (warnings)"
        if hit and verdict.state is State.PASSED_WITH_WARNINGS
        else ""
    )
    found = [Part(head, verdict_style(verdict, look), 0, short, HeadlineTopic.LOST_WRITES + 1)]
    for metric in headline_metrics(result):
        # after an incident, these matter more than throughput and latency
        urgent = hit and metric.topic in (HeadlineTopic.CLIENT_STALL, HeadlineTopic.DOWNTIME)
        rank = HeadlineTopic.LOST_WRITES if urgent else metric.topic
        found.append(
            Part(clean(metric.text), look.text, rank, clean(metric.short or metric.text), HeadlineTopic.OTHER + 1)
        )
    return found


def verdict_sentence(result: ScenarioResult | DrillEnded | RunSeries) -> tuple[str, Tone]:
    """Return the verdict and headline metrics as one sentence with its tone, for the top of a dialog."""
    verdict = verdict_of(result)
    return f"{verdict_glyph(verdict)} {headline(result)}", TONE_BY_STATE[verdict.state]
