"""Finds the sections of the manual for a command, a flag, a heading or any other words."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from difflib import get_close_matches
from functools import cache
from itertools import pairwise, takewhile
from operator import itemgetter

from confman_tui import docs
from confman_tui.core.errors import UsageError

_HEADING = re.compile(r"(#+) (.+)")
_FIRST_LINK = re.compile(r"\]\(([a-z-]+\.md)?(?:#([\w-]+))?\)")
_SHORTENED_FIELD = re.compile(r"`(\w[^` ]*)\.\w+`, `(?=\.)")
_EMPHASIS = re.compile(r"(?<!\.)\*|\*(?!\.)")
"""Any asterisk but that of a field such as ``operations.*.rps``."""
_COMMANDS_PAGE, _FLAGS_PAGE = "commands", "settings"
_REFERENCE_PAGES = frozenset({"formats", _FLAGS_PAGE, docs.GLOSSARY, docs.INDEX})
"""Pages of lists, which mention most words without explaining them."""
_MAX_OTHER_SECTIONS = 5
_FILLER_WORDS = frozenset({"a", "an", "the", "how", "what", "why", "do", "does", "i", "is", "to", "my", "of", "mean"})


@dataclass(frozen=True, slots=True)
class ManualSection:
    """A heading with the text up to the next heading."""

    topic: str
    number: int
    """The heading's place among those of its page, from 0."""
    level: int
    heading: str
    lines: tuple[str, ...]
    matching_line: str = ""
    """In a search's result, the first line that has the words."""
    explanation: str = ""
    """In a search's best result, the glossary's line on the words."""
    excerpt_of: tuple[str, ...] = ()
    """The words searched for, if the section only mentions them, so that most of it is about something else."""

    @property
    def anchor(self) -> str:
        return re.sub(r"[^\w -]", "", self.heading.lower()).replace(" ", "-")

    @property
    def title(self) -> str:
        return f"{self.topic}: {self.heading}" if self.number else self.topic


def sections_of(topic: str) -> Sequence[ManualSection]:
    return _split_page(topic, docs.read_page(topic))


@cache
def _split_page(topic: str, page: str) -> Sequence[ManualSection]:
    found: list[tuple[int, str, list[str]]] = []
    in_code = False
    for line in page.splitlines():
        in_code ^= line.lstrip().startswith("```")
        if not in_code and (heading := _HEADING.fullmatch(line)):
            found.append((len(heading[1]), heading[2], []))
        elif found:
            found[-1][2].append(line)
        else:
            found.append((1, topic, [line]))
    return [ManualSection(topic, at, level, heading, tuple(lines)) for at, (level, heading, lines) in enumerate(found)]


def search(query: str) -> list[ManualSection]:
    """Return the sections for ``query``, best first: a page of that name, the section of a command, a heading, the
    glossary's link, the row of a flag, a part of a heading, and then mentions. Lists come after explanations."""
    words = " ".join(query.lower().split())
    if not words.strip("-"):
        return []
    sections = [section for topic in docs.topics() for section in sections_of(topic)]
    named, partly_named = _sections_by_heading(words, sections)
    line = None if words.startswith("-") else docs.explain(words)
    titled = [
        *(one for one in sections if not one.number and one.topic == words.replace(" ", "-").removesuffix(".md")),
        *_command_sections(words, sections),
    ]
    about = [
        *titled,
        *(one for one in named if _outranks_glossary(one, words, line)),
        *(_linked_sections(line.topic, line.anchor, sections) if line else ()),
        *(section for section in sections if section.topic == _FLAGS_PAGE and _defines_flag(section, words)),
        *named,
        *sorted(partly_named, key=_is_reference),
    ]
    found = {one: replace(one, matching_line=next(iter(_mentions(one, words)), "")) for one in about}
    for section, parts in _mentioning_sections(words, sections):
        found.setdefault(section, replace(section, matching_line=_mentions(section, parts[0])[0], excerpt_of=parts))
    ranked = list(found.values())
    if line and ranked and not titled:
        explanation = f'{line.terms}: see "{ranked[0].heading}".' if line.is_pointer else str(line)
        ranked[0] = replace(ranked[0], explanation=explanation)
    return ranked


def _outranks_glossary(named: ManualSection, words: str, line: docs.Explanation | None) -> bool:
    """A plural heading within another page is about something else: "Changes" of members, for the column "change"."""
    if _is_reference(named):
        return False
    return line is None or not named.number or named.topic == line.topic or _plain(named.heading) == _plain(words)


def _is_reference(section: ManualSection) -> bool:
    return section.topic in _REFERENCE_PAGES


def _mentioning_sections(phrase: str, sections: Sequence[ManualSection]) -> list[tuple[ManualSection, tuple[str, ...]]]:
    """Return the sections that have the phrase, and those that have each of its words, with what they have."""
    words = tuple(word for word in phrase.rstrip("?").split() if word not in _FILLER_WORDS)
    scored = []
    for parts in dict.fromkeys(filter(None, ((phrase,), words))):
        for section in sections:
            if count := min(len(_mentions(section, part)) for part in parts):
                together = sum(all(part in line.lower() for part in parts) for line in section.lines)
                scored.append(((_is_reference(section), parts != (phrase,), -together, -count), section, parts))
    return [(section, parts) for _, section, parts in sorted(scored, key=itemgetter(0))]


def _linked_sections(topic: str, anchor: str, sections: Sequence[ManualSection]) -> list[ManualSection]:
    return [one for one in sections if one.topic == topic and anchor == (one.anchor if one.number else "")]


def _sections_by_heading(
    words: str, sections: Sequence[ManualSection]
) -> tuple[list[ManualSection], list[ManualSection]]:
    """Return the sections whose heading is the words or their plural, and those whose heading has them."""
    if words.startswith("-") or not (plain := _plain(words)):
        return [], []
    headings = [(_plain(section.heading), section) for section in sections]
    named = [one for form in (plain, f"{plain}s", f"{plain}es") for heading, one in headings if heading == form]
    return named, [section for heading, section in headings if f" {plain}" in f" {heading}"]


def _plain(text: str) -> str:
    return " ".join(re.findall(r"\w+", text.lower()))


def _mentions(section: ManualSection, words: str) -> list[str]:
    """Return the text around each place where the words start, also across the end of a line."""
    text = _running_text(section.lines)
    if words not in text.lower():
        return []
    start = "" if words.startswith(".") else r"(?<![\w-])"
    pattern = start + re.escape(words) + (r"(?![\w-])" if words.startswith("-") else "")
    return [text[max(0, found.start() - 20) : found.end() + 80] for found in re.finditer(pattern, text, re.IGNORECASE)]


@cache
def _running_text(lines: tuple[str, ...]) -> str:
    text = _EMPHASIS.sub("", " ".join(map(_with_full_paths, lines)))
    return " ".join(docs.without_links(text).replace("`", "").split())


def _with_full_paths(line: str) -> str:
    """Write out the fields that a table's row shortens: after ``a.b``, ``.c`` stands for ``a.c``."""
    replaced = 1
    while replaced:
        line, replaced = _SHORTENED_FIELD.subn(r"\g<0>\1", line)
    return line


def _rows(section: ManualSection) -> Iterator[tuple[str, str]]:
    """Yield the first cell and the rest of each row of the section's tables."""
    for line in section.lines:
        if line.startswith("| "):
            first, _, rest = line[2:].partition(" | ")
            yield first, rest


def _defines_flag(section: ManualSection, words: str) -> bool:
    flag = words if words.startswith("-") else "--" + re.sub("[ _]", "-", words)
    return any(re.search(rf"(?<![\w-]){re.escape(flag)}(?![\w-])", first) for first, _ in _rows(section))


def _command_sections(command: str, sections: Sequence[ManualSection]) -> Iterator[ManualSection]:
    """Yield the section that the command's row in the table of commands links to first, or else that table."""
    for table in (one for one in sections if one.topic == _COMMANDS_PAGE and not one.number):
        for rest in (rest for first, rest in _rows(table) if f"`{command}`" in first):
            if (link := _FIRST_LINK.search(rest)) is not None:
                topic = (link[1] or _COMMANDS_PAGE).removesuffix(".md")
                yield from _linked_sections(topic, link[2] or "", sections)
            yield table


def look_up(words: Sequence[str]) -> list[ManualSection]:
    """Search for the arguments of ``confman-tui docs``; raises UsageError if nothing is found."""
    query = " ".join(words) or docs.INDEX
    if found := search(query):
        return found
    known = {*docs.topics(), *(one.heading.lower() for topic in docs.topics() for one in sections_of(topic))}
    hint = "".join(f" did you mean {close}?" for close in get_close_matches(query.lower(), known, 1, 0.8))
    raise UsageError(f"the manual has nothing on that;{hint} the topics are {', '.join(docs.topics())}")


def plain_result(found: Sequence[ManualSection]) -> str:
    """Return the best section for a pipe, below the glossary's line, and name the next best ones. A page is printed
    whole, and a section with its subsections, only if the words are its name."""
    best = found[0]
    is_part = bool(best.excerpt_of or best.explanation)
    if not (best.number or is_part):
        return docs.plain_text(best.topic)
    lines = [best.explanation, ""] if best.explanation else []
    lines += [f"{'#' * best.level} {best.heading}", *_without_other_rows(best)]
    for section in takewhile(lambda one: one.level > best.level, sections_of(best.topic)[best.number + 1 :]):
        if best.number and not best.excerpt_of:
            lines += [f"{'#' * section.level} {section.heading}", *section.lines]
    others = "; ".join(one.title for one in found[1 : 1 + _MAX_OTHER_SECTIONS])
    source = f"From docs {best.topic}." + (f" See also {others}." if others else "")
    return docs.plain_links("\n".join(lines)) + f"\n\n{source}"


def _without_other_rows(section: ManualSection) -> Iterator[str]:
    """Yield the section's lines. Of a list that only mentions the words, leave out the rows without them."""
    words = section.excerpt_of if _is_reference(section) else ()
    for line, following in pairwise((*section.lines, "")):
        is_row = line.startswith("| ") and not following.startswith("|-")
        if not (words and is_row) or any(word in _with_full_paths(line).lower() for word in words):
            yield line
