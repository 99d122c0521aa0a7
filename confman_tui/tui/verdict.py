"""Lays a result's headline out as one line of the dashboard."""

from confman_tui.presentation.page import Badge, Headline, HeadlineTopic, Tile
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.text import Part, clean

LOST_WRITES_RANK = -1
"""The rank of the lost writes in a line, which outlast even the verdict's reason."""
DETAIL_RANK = HeadlineTopic.OTHER + 1
"""The rank at which a phrase gives up its details."""
LOST_TILE = "lost"
_TERSE_NAMES = {"write downtime": "downtime", "client stall": "stall"}


def verdict_style(badge: Badge, theme: ThemeStyles) -> str:
    return {"good": theme.good, "bad": f"bold {theme.alarm}"}.get(badge.tone, f"bold {theme.warn}")


def verdict_parts(head: Headline, name: str, theme: ThemeStyles) -> list[Part]:
    """Return the verdict and the phrases as parts of a line. A narrow line drops phrases by their topic, but never the
    lost writes."""
    tiles = {tile.phrase.text: tile for tile in head.tiles if tile.phrase is not None}
    parts = [_badge_part(head.badge, name, theme)]
    for phrase in head.phrases:
        tile = tiles.get(phrase.text)
        is_lost = tile is not None and tile.name == LOST_TILE
        rank = LOST_WRITES_RANK if is_lost else phrase.topic
        terse = () if tile is None else _terse_texts(tile)
        parts.append(
            Part(
                clean(phrase.text),
                theme.text,
                rank=rank,
                short=clean(phrase.short),
                short_rank=DETAIL_RANK,
                terse=terse,
                # a long stall is dropped last, but gives up words to make room for the downtime
                terse_rank=HeadlineTopic.DOWNTIME if rank == HeadlineTopic.LONG_STALL else None,
            )
        )
    return parts


def _badge_part(badge: Badge, name: str, theme: ThemeStyles) -> Part:
    def headed(*words: str) -> str:
        return clean(" ".join(filter(None, (badge.glyph, *words))))

    short = headed(name, badge.short_text) if badge.short_text else ""
    terse = (headed(badge.short_text or badge.text), headed(badge.state), headed())
    return Part(
        headed(name, badge.text),
        verdict_style(badge, theme),
        short=short,
        short_rank=HeadlineTopic.LOST_WRITES + 1,
        terse=terse,
    )


def _terse_texts(tile: Tile) -> tuple[str, ...]:
    if tile.name == "capacity" and tile.tone == "bad":
        return tile.details[:1]
    if tile.name == "capacity":
        return (", ".join((f"sustains {tile.value}", *tile.details)),)
    name = _TERSE_NAMES.get(tile.name)
    if name is None:
        return ()
    text = f"{name} {tile.value_without_margin}"
    return (f"{text} ({tile.terse_remark})", text) if tile.terse_remark else (text,)
