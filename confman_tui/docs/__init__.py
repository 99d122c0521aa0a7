"""The manual: one Markdown page per topic in this folder, in the order of ``index.md``."""

from __future__ import annotations

import re
import tomllib
from functools import cache
from pathlib import Path

import msgspec

FOLDER = Path(__file__).parent
INDEX, GLOSSARY = "index", "glossary"
ALIASES_FILE = "aliases.toml"
_LINK = re.compile(r"\[([^]]+)\]\((?:([a-z-]+)\.md)?(?:#([\w-]+))?\)")
"""A link within the manual: its text, its topic unless that is the same page, and its section's anchor."""
_COUNT_OR_UNIT = re.compile(r"(?<!\S)[\d,]+ (?!%)|,? (?:in )?(?:ms|s|mb|b|req/s)$|(?<=[a-z]),? %$")
_TERM_IN_PHRASE = (
    r".*\((.+)\)",  # failed (2 writes lost)
    r"(\d.+?) on .+",  # 4 keys differ on node-1
    r"(.+) on (?:all nodes|a node|\S*\d.*)",
    r"(.+?)(?:, | in \d+ of| in trial| of \S*\d).*",  # Latency in ms, last run
    r"(.+) (?:passed|warning|inconclusive|failed)",
    r"(?:reads|writes) (p[\d.]+|max)(?: ms)?",
    r".+ (alarm|worse|better)(?: than a)?",
    r"(cpu) .+",
    r"(.+ exit code) \d+",
)
"""How results put a term into a longer phrase."""


class Explanation(msgspec.Struct, frozen=True):
    """A line of the glossary or a pointer for an alias, and the section of the manual that says more."""

    terms: str
    text: str
    topic: str
    anchor: str
    """Empty for the top of the page."""
    is_pointer: bool = False
    """Whether ``text`` only names the page, because the section itself explains the word."""

    def __str__(self) -> str:
        return f"{self.terms}: {self.text}"


def explain(word: str) -> Explanation | None:
    """Return the explanation of a tile, column, warning or verdict. Case, hyphens, the plural, a leading count
    (``3 lost writes``) and a trailing unit (``p99 ms``) don't matter, nor do the nodes or runs that it names."""
    if line := _glossary(FOLDER).get(_glossary_key(word)):
        return line
    for pattern in _TERM_IN_PHRASE:
        if phrase := re.fullmatch(pattern, word.lower().strip()):
            return explain(phrase[1])
    return None


def _glossary_key(term: str) -> str:
    words = re.split(r"[-_,\s]+", _COUNT_OR_UNIT.sub("", term.lower().strip()))
    return " ".join(word.removesuffix("s") for word in words)


@cache
def _glossary(folder: Path) -> dict[str, Explanation]:
    page = read_page(GLOSSARY) if (folder / f"{GLOSSARY}.md").exists() else ""
    found: dict[str, Explanation] = {}
    for terms, meaning in re.findall(r"^\| (.+?) \| (.+) \|$", page, flags=re.MULTILINE):
        if link := _LINK.search(meaning):
            line = Explanation(terms, without_links(meaning).replace("`", ""), link[2], link[3] or "")
            found |= dict.fromkeys(map(_glossary_key, terms.split(", ")), line)
    return _aliases(folder / ALIASES_FILE, found) | found


def _aliases(path: Path, glossary: dict[str, Explanation]) -> dict[str, Explanation]:
    """Return the explanation of each alias: the line of its term, or a pointer to its section."""
    if not path.exists():
        return {}
    aliases = tomllib.loads(path.read_text(encoding="utf-8"))
    found: dict[str, Explanation] = {}
    for term, words in aliases["terms"].items():
        found |= dict.fromkeys(map(_glossary_key, words), glossary[_glossary_key(term)])
    for section, words in aliases["sections"].items():
        topic, _, anchor = section.partition("#")
        for word in words:
            found[_glossary_key(word)] = Explanation(word, f"See docs {topic}.", topic, anchor, is_pointer=True)
    return found


def read_page(topic: str) -> str:
    """Return a page's Markdown without comments and images, which a terminal can't show."""
    text = (FOLDER / f"{topic}.md").read_text(encoding="utf-8")
    return re.sub(r"^(<!--.*-->\n|!\[.*\)\n\n?)", "", text, flags=re.MULTILINE).replace("<br>", "; ")


def topics() -> list[str]:
    return list(dict.fromkeys([INDEX, *(topic for _, topic, _ in _LINK.findall(read_page(INDEX)) if topic)]))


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
