"""The manual: one Markdown page per topic in this folder, in the order of ``index.md``."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path

from confman_tui.core.errors import UsageError

FOLDER = Path(__file__).parent
INDEX = "index"
_LINK = re.compile(r"\[([^]]+)\]\((?:([a-z-]+)\.md)?(?:#[\w-]+)?\)")
"""A link within the manual: its text, and its topic unless that is the same page."""


def read_page(topic: str) -> str:
    """Return a page's Markdown without comments and images, which a terminal can't show."""
    text = (FOLDER / f"{topic}.md").read_text(encoding="utf-8")
    return re.sub(r"^(<!--.*-->\n|!\[.*\)\n\n?)", "", text, flags=re.MULTILINE).replace("<br>", "; ")


def topics() -> list[str]:
    return list(dict.fromkeys([INDEX, *(topic for _, topic in _LINK.findall(read_page(INDEX)) if topic)]))


def topic_of(words: Sequence[str]) -> str:
    """Return the topic that the words name; raises UsageError. `search.look_up` also finds sections."""
    topic = "-".join(words).lower().removesuffix(".md") or INDEX
    if topic not in topics():
        raise UsageError(f"the manual has no such topic; the topics are {', '.join(topics())}")
    return topic


def plain_text(topic: str) -> str:
    """Return a page for output that is not a terminal."""
    return plain_links(read_page(topic))


def plain_links(markdown: str) -> str:
    """Replace each link to another page by its text and its topic."""

    def without_target(link: re.Match[str]) -> str:
        return link[1] if link[2] in (None, link[1].lower()) else f"{link[1]} (docs {link[2]})"

    return _LINK.sub(without_target, markdown).replace("&lt;", "<").rstrip()


def without_links(markdown: str) -> str:
    return _LINK.sub(r"\1", markdown).replace("&lt;", "<")
