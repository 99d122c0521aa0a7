"""How a run ended: its mark, and its figures in one line, the verdict first."""

from __future__ import annotations

import re

from confman_tui.results.headline import TONES, figures_of, headline, opening
from confman_tui.results.model import DrillEnded, ScenarioResult, Series
from confman_tui.results.tables.model import Tone
from confman_tui.results.verdict import State, Verdict, verdict_of
from confman_tui.tui.colours import Look
from confman_tui.tui.text import Part, clean

STOPPED = "■"
_MARKS = {State.PASSED: "✓", State.FAILED: "✗", State.MARKED: "▲", State.NOT_JUDGED: "▲"}
_MORE = re.compile(r" \(.*\)| of [\d,]+ (acknowledged writes|requests)|; .*")
"""What a narrow line leaves out of a figure."""
_LAST_TO_GO = (
    "linearizable",
    "sustain",
    "lost",
    "restarted",
    "req/s",
    "p99",
    "client stall",
    "write downtime",
    "election",
)
"""The figures that matter most, by a word in them."""


def mark(verdict: Verdict) -> str:
    """``✓`` passed, ``✗`` failed, ``▲`` its figures say less, ``■`` stopped early."""
    return STOPPED if verdict.why == "stopped early" else _MARKS[verdict.state]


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
    found = [Part(head, style(verdict, look), 0, short, _LAST_TO_GO.index("lost") + 2)]
    for words in map(clean, figures_of(ended)):
        rank = next((at for at, word in enumerate(_LAST_TO_GO, 1) if word in words), len(_LAST_TO_GO) + 1)
        if hit and ("client stall" in words or "write downtime" in words):
            rank = _LAST_TO_GO.index("lost") + 1  # after an incident they matter more than speed
        found.append(Part(words, look.text, rank, _MORE.sub("", words), len(_LAST_TO_GO) + 2))
    return found


def sentence(ended: ScenarioResult | DrillEnded | Series) -> tuple[str, Tone]:
    """The same in full, for the top of a dialog."""
    verdict = verdict_of(ended)
    return f"{mark(verdict)} {headline(ended)}", TONES[verdict.state]
