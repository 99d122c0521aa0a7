"""The manual: one Markdown page per topic in this folder, in the order of ``index.md``."""

import re
import tomllib
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import msgspec

FOLDER = Path(__file__).parent
INDEX, GLOSSARY = "index", "glossary"
ALIASES_FILE = "aliases.toml"
_LINK = re.compile(r"\[([^]]+)\]\((?:([a-z-]+)\.md)?(?:#([\w-]+))?\)")
"""A link within the manual, such as ``[member](systems.md#membership)``. The groups are its text, its topic unless that
is the same page, and its section's anchor."""
_COUNT_OR_UNIT = re.compile(r"(?<!\S)[\d,]+ (?!%)|,? (?:in )?(?:ms|s|mb|b|req/s)$|(?<=[a-z]),? %$")
"""What a term is looked up without: the count in ``3 lost writes``, or the unit in ``p99 ms`` and ``cpu %``."""
_TERM_IN_PHRASE = (
    r".*\((.+)\)",  # failed (2 writes lost)
    r"(\d.+?) on .+",  # 4 keys differ on node-1
    r"(.+) on (?:all nodes|a node|\S*\d.*)",  # 1,206 writes lost on all nodes
    r"(.+?)(?:, | in \d+ of| in trial| of \S*\d).*",  # Latency in ms, last run
    r"(.+) (?:passed|warning|inconclusive|failed)",  # leaders passed
    r"(?:reads|writes) (p[\d.]+|max)(?: ms)?",  # writes p99 ms
    r".+ (alarm|worse|better)(?: than a)?",  # B is worse than A
    r"(cpu) .+",
    r"(.+ exit code) \d+",
    r"[^\w\s] (.+)",  # ▲ slow fsync
    r"\S*\d\S* (?:is |was )?(.+)",  # node-1 is no longer the leader
    r"(.+?):? (?:[≥≤] )?\S*\d.*",  # detection 1.87 s
    r"(.+?) · .+",  # memory · MB
    r"\w+ed (by you|by (?:the )?drill|as scheduled)",  # killed by the drill
    r"(?:an?|the) (.+)",
)
"""How results put a term into a longer phrase, which is matched in lower case. Each pattern's group may be the term."""


class Explanation(msgspec.Struct, frozen=True):
    """A term's line in the glossary or the aliases' file, a flag's row or a pointer, and the section that says more."""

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
    glossary = _glossary(FOLDER)
    for phrase in _phrases_within(word.lower().strip()):
        spelling = _spelling(phrase)
        if line := glossary.get(spelling) or glossary.get(_singular(spelling)):
            return line
    return None


def _phrases_within(text: str) -> Iterator[str]:
    """Yield the text, and then each part of it that may be a term, by applying `_TERM_IN_PHRASE` again and again.

    The search is depth first: all phrases within one pattern's match come before the next pattern's match.
    """
    seen = set()
    stack = [text]
    while stack:
        phrase = stack.pop()
        if phrase in seen:
            continue
        seen.add(phrase)
        yield phrase
        for pattern in reversed(_TERM_IN_PHRASE):
            if inner := re.fullmatch(pattern, phrase):
                stack.append(inner[1])


def terms_containing(words: str) -> dict[str, Explanation]:
    """Return the terms of which the words are a part, the shortest first: "reads unexplained" for "unexplained"."""
    part = _singular(_spelling(words))
    lines = _lines_by_term(FOLDER)
    terms = [term for term in lines if f" {part} " in f" {_singular(_spelling(term))} "]
    terms.sort(key=lambda term: len(term.split()))
    return {term: lines[term] for term in terms}


def _spelling(term: str) -> str:
    """Return the term's words in lower case, without its count and unit."""
    return re.sub(r"[-_,\s]+", " ", _COUNT_OR_UNIT.sub("", term.lower().strip()))


def _singular(spelling: str) -> str:
    return " ".join(word.removesuffix("s") for word in spelling.split(" "))


@cache
def _glossary(folder: Path) -> dict[str, Explanation]:
    """Return the explanations by the terms' spellings and singulars. A spelling wins over another term's singular, so
    that the check "leaders" and the role "leader" can differ."""
    by_spelling = {_spelling(term): line for term, line in _lines_by_term(folder).items()}
    by_singular = {_singular(spelling): line for spelling, line in by_spelling.items()}
    return by_singular | by_spelling


@cache
def _lines_by_term(folder: Path) -> dict[str, Explanation]:
    """Return the explanation of each term of the glossary and of the aliases' file, as the term is written there."""
    if not (folder / ALIASES_FILE).exists():
        return {}
    aliases = read_aliases()
    rows = re.findall(r"^\| (.+?) \| (.+) \|$", read_page(GLOSSARY), flags=re.MULTILINE)

    lines: dict[str, Explanation] = {}
    for terms, meaning in (*rows, *aliases["meanings"].items()):
        if link := _LINK.search(meaning):
            line = Explanation(terms, without_links(meaning).replace("`", ""), link[2], link[3] or "")
            lines |= dict.fromkeys(terms.split(", "), line)
    for term, words in aliases["terms"].items():
        lines |= dict.fromkeys(words, lines[term])
    for section, words in aliases["sections"].items():
        topic, _, anchor = section.partition("#")
        for word in words:
            lines[word] = Explanation(word, f"See docs {topic}.", topic, anchor, is_pointer=True)
    return lines


def read_aliases() -> dict[str, Any]:
    """Return the tables of the aliases' file."""
    return _parse_toml(FOLDER / ALIASES_FILE)


@cache
def _parse_toml(path: Path) -> dict[str, Any]:
    return tomllib.loads(path.read_text(encoding="utf-8"))


def anchor_of(heading: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def read_page(topic: str) -> str:
    """Return a page's Markdown without comments and images, which a terminal can't show."""
    text = (FOLDER / f"{topic}.md").read_text(encoding="utf-8")
    # Matches a line such as "<!-- a comment -->" or "![The dashboard](dashboard.svg)".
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
