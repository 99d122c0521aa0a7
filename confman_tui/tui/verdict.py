"""Lays a result's headline out as one line of the dashboard."""

from __future__ import annotations

from confman_tui.presentation.page import Badge, Headline, HeadlineTopic
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.text import Part, clean


def verdict_style(badge: Badge, look: ThemeStyles) -> str:
    return {"good": look.good, "bad": f"bold {look.alarm}"}.get(badge.tone, f"bold {look.warn}")


def verdict_parts(head: Headline, name: str, look: ThemeStyles) -> list[Part]:
    """Return the verdict and the phrases as parts of a line. A narrow line drops phrases by their topic."""
    badge = head.badge
    long, short = (clean(" ".join(filter(None, (badge.glyph, name, text)))) for text in (badge.text, badge.short_text))
    phrases = (
        Part(clean(one.text), look.text, one.topic, clean(one.short or one.text), HeadlineTopic.OTHER + 1)
        for one in head.phrases
    )
    return [
        Part(long, verdict_style(badge, look), 0, short if badge.short_text else "", HeadlineTopic.LOST_WRITES + 1),
        *phrases,
    ]
