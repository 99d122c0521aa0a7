"""Finds the sections of the manual for a command, a flag, a heading or any other words.

The manual has one Markdown page for each topic. A page is split at its headings into `ManualSection`s; section 0 is
the top of the page. `search` ranks first the sections that are *about* the words, such as one with that heading, and
then those that only *mention* them. If the glossary explains the words, its line goes with the best section, as
does a flag's row. People often ask for one word of a longer term, so the sections of such terms come before the
mentions.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from difflib import get_close_matches
from functools import cache
from itertools import islice, pairwise, takewhile
from operator import itemgetter

from confman_tui import docs
from confman_tui.core.errors import UsageError
from confman_tui.docs.flags import FLAGS_PAGE, explain_flag

_HEADING = re.compile(r"(#+) (.+)")
_FIRST_LINK = re.compile(r"\]\(([a-z-]+\.md)?(?:#([\w-]+))?\)")
"""The target of a link, such as ``](launch.md#confman)``: its page and its anchor."""
_SHORTENED_FIELD = re.compile(r"`(\w[^` ]*)\.\w+`, `(?=\.)")
"""A field that a shortened field follows, as in "`reasons[].exit_code`, `.word`". The group is ``reasons[]``."""
_EMPHASIS = re.compile(r"(?<!\.)\*|\*(?!\.)")
"""Any asterisk but that of a field such as ``operations.*.rps``."""
_ITALICS = re.compile(r"(?<![*\w.])\*(\w[^*]*)\*(?!\*)")
"""A term in italics, as in ``takes a *schedule* of steps``; not bold text, nor the asterisk of a field."""
_COMMANDS_PAGE = "commands"
_REFERENCE_PAGES = frozenset({"formats", FLAGS_PAGE, docs.GLOSSARY, docs.INDEX})
"""Pages of lists, which mention most words without explaining them."""
_MAX_OTHER_SECTIONS = 5
_MAX_LONGER_TERMS = 4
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
    """In a search's best result, the glossary's line on the words, or the row of their flag."""
    excerpt_of: tuple[str, ...] = ()
    """The words searched for, if the section only mentions them, so that most of it is about something else."""

    @property
    def is_top_of_page(self) -> bool:
        return self.number == 0

    @property
    def anchor(self) -> str:
        return docs.anchor_of(self.heading)

    @property
    def title(self) -> str:
        return self.topic if self.is_top_of_page else f"{self.topic}: {self.heading}"


def sections_of(topic: str) -> Sequence[ManualSection]:
    return _split_page(topic, docs.read_page(topic))


@cache
def _split_page(topic: str, page: str) -> Sequence[ManualSection]:
    headings: list[tuple[int, str]] = []  # each section's level and heading
    bodies: list[list[str]] = []
    in_code = False
    for line in page.splitlines():
        if line.lstrip().startswith("```"):
            in_code = not in_code
        heading = None if in_code else _HEADING.fullmatch(line)
        if heading:
            hashes, text = heading.groups()
            headings.append((len(hashes), text))
            bodies.append([])
        elif bodies:
            bodies[-1].append(line)
        else:  # the page begins without a heading
            headings.append((1, topic))
            bodies.append([line])
    return [
        ManualSection(topic, number, level, text, tuple(bodies[number]))
        for number, (level, text) in enumerate(headings)
    ]


def _all_sections() -> list[ManualSection]:
    sections: list[ManualSection] = []
    for topic in docs.topics():
        sections += sections_of(topic)
    return sections


def search(query: str) -> list[ManualSection]:
    """Return the sections for ``query``, best first: a page of that name, the section of a command, a heading, the
    section of a term of the glossary or else of a flag, a definition, a part of a heading, a part of a term, and then
    mentions. Lists come after explanations."""
    words = " ".join(query.lower().split())
    if not words.strip("-"):
        return []
    sections = _all_sections()
    glossary_line = None if words.startswith("-") else docs.explain(words)
    flag_row = None if glossary_line else explain_flag(words)
    short_answer = glossary_line or flag_row
    pages_and_commands = _pages_named(words, sections)
    pages_and_commands += _command_sections(words, sections)
    about = pages_and_commands + _sections_about(words, sections, short_answer)
    longer_terms = {} if about or words.startswith("-") else docs.terms_containing(words)
    for line in longer_terms.values():
        about += _linked_sections(line.topic, line.anchor, sections)

    # Each section is listed once, at its best rank.
    results: dict[ManualSection, ManualSection] = {}
    for section in about:
        mentions = _mentions(section, words)
        results[section] = replace(section, matching_line=mentions[0] if mentions else "")
    for section, terms in _mentioning_sections(words, sections):
        if section not in results:
            first_mention = _mentions(section, terms[0])[0]
            results[section] = replace(section, matching_line=first_mention, excerpt_of=terms)
    ranked = list(results.values())

    if short_answer and ranked and not pages_and_commands:
        ranked[0] = replace(ranked[0], explanation=_explanation_text(short_answer, ranked[0]))
        if flag_row and _is_table_of_flags(ranked[0]):  # its other rows are about something else
            ranked[0] = replace(ranked[0], lines=())
    elif longer_terms and about:
        ranked[0] = replace(ranked[0], explanation=_longer_terms_text(words, longer_terms, ranked[0]))
    return ranked


def _explanation_text(line: docs.Explanation, section: ManualSection) -> str:
    return f'{line.terms}: see "{section.heading}".' if line.is_pointer else str(line)


def _longer_terms_text(words: str, terms: dict[str, docs.Explanation], section: ManualSection) -> str:
    """Name the terms that contain the words, and explain the first one."""
    named = ", ".join(f'"{term}"' for term in islice(terms, _MAX_LONGER_TERMS))
    if len(terms) > _MAX_LONGER_TERMS:
        named += " and others"
    first_line = next(iter(terms.values()))
    return f'"{words}" is part of {named}. {_explanation_text(first_line, section)}'


def _pages_named(words: str, sections: Sequence[ManualSection]) -> list[ManualSection]:
    topic = words.replace(" ", "-").removesuffix(".md")
    return [section for section in sections if section.is_top_of_page and section.topic == topic]


def _sections_about(
    words: str, sections: Sequence[ManualSection], short_answer: docs.Explanation | None
) -> list[ManualSection]:
    """Return the sections that a heading, the glossary, a flag or a definition has for the words, best first. A section
    may be listed more than once."""
    with_heading, with_part_of_heading = _sections_by_heading(words, sections)
    about = [section for section in with_heading if _outranks_short_answer(section, words, short_answer)]
    if short_answer:
        about += _linked_sections(short_answer.topic, short_answer.anchor, sections)
    about += with_heading
    about += [section for section in sections if not _is_reference(section) and _defines_term(section, words)]
    about += sorted(with_part_of_heading, key=_is_reference)
    return about


def _outranks_short_answer(section: ManualSection, words: str, short_answer: docs.Explanation | None) -> bool:
    """Return whether a section whose heading is the words, or their plural, comes before the one that the
    glossary or a flag leads to."""
    if _is_reference(section):
        return False
    if short_answer is None or section.is_top_of_page or section.topic == short_answer.topic:
        return True
    # A plural heading within another page is about something else: "Changes" of members, for the column "change".
    return _plain(section.heading) == _plain(words)


def _is_reference(section: ManualSection) -> bool:
    return section.topic in _REFERENCE_PAGES


def _mentioning_sections(phrase: str, sections: Sequence[ManualSection]) -> list[tuple[ManualSection, tuple[str, ...]]]:
    """Return the sections that have the whole phrase or each of its words, best first. With each section come the
    terms that it has: the phrase, or the words."""
    whole_phrase = (phrase,)
    single_words = tuple(word for word in phrase.rstrip("?").split() if word not in _FILLER_WORDS)
    searches: list[tuple[str, ...]] = [whole_phrase]
    if single_words and single_words != whole_phrase:
        searches.append(single_words)

    ranked = []
    for terms in searches:
        for section in sections:
            mentions_of_rarest = min(len(_mentions(section, term)) for term in terms)
            if not mentions_of_rarest:
                continue
            lines_with_all = sum(_has_all(line, terms) for line in section.lines)
            rank = (_is_reference(section), terms != whole_phrase, -lines_with_all, -mentions_of_rarest)
            ranked.append((rank, section, terms))
    ranked.sort(key=itemgetter(0))
    return [(section, terms) for _, section, terms in ranked]


def _has_all(line: str, terms: Sequence[str]) -> bool:
    return all(term in line.lower() for term in terms)


def _linked_sections(topic: str, anchor: str, sections: Sequence[ManualSection]) -> list[ManualSection]:
    """Return the sections that a link leads to. Without an anchor, it leads to the top of the page."""
    of_page = [section for section in sections if section.topic == topic]
    linked = []
    for section in of_page:
        own_anchor = "" if section.is_top_of_page else section.anchor
        if own_anchor == anchor:
            linked.append(section)
    return linked


def _sections_by_heading(
    words: str, sections: Sequence[ManualSection]
) -> tuple[list[ManualSection], list[ManualSection]]:
    """Return the sections whose heading is the words or their plural, and those whose heading has them."""
    plain = _plain(words)
    if words.startswith("-") or not plain:
        return [], []
    headings = [(_plain(section.heading), section) for section in sections]
    with_heading = []
    for form in (plain, f"{plain}s", f"{plain}es"):
        with_heading += [section for heading, section in headings if heading == form]
    # The blanks make the words match only from the start of a word.
    with_part_of_heading = [section for heading, section in headings if f" {plain}" in f" {heading}"]
    return with_heading, with_part_of_heading


def _plain(text: str) -> str:
    """Return the text's words in lower case, without punctuation."""
    return " ".join(re.findall(r"\w+", text.lower()))


def _mentions(section: ManualSection, words: str) -> list[str]:
    """Return the text around each place where the words start, also across the end of a line."""
    text = _running_text(section.lines)
    if words not in text.lower():
        return []
    pattern = re.escape(words)
    if not words.startswith("."):  # `.rps` may follow the rest of its path; all else must begin a word
        pattern = r"(?<![\w-])" + pattern
    if words.startswith("-"):  # a flag must not match a longer flag
        pattern += r"(?![\w-])"
    return [text[max(0, match.start() - 20) : match.end() + 80] for match in re.finditer(pattern, text, re.IGNORECASE)]


@cache
def _running_text(lines: tuple[str, ...]) -> str:
    """Join the lines into one, without emphasis, links and backticks."""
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


def _is_table_of_flags(section: ManualSection) -> bool:
    return section.topic == FLAGS_PAGE and any(first_cell == "flag" for first_cell, _ in _rows(section))


def _defines_term(section: ManualSection, words: str) -> bool:
    """Return whether the words are the name of a table's row, or are in italics, as a term is where it is defined."""
    return not words.startswith("-") and _plain(words).replace("_", " ") in _defined_terms(section)


@cache
def _defined_terms(section: ManualSection) -> frozenset[str]:
    terms = _ITALICS.findall(" ".join(section.lines))
    for line, following in pairwise((*section.lines, "")):
        if _is_body_row(line, following):
            first_cell = line[2:].partition(" | ")[0]
            terms += docs.without_links(first_cell).split(", ")
    return frozenset(_plain(term).replace("_", " ") for term in terms) - {""}


def _is_body_row(line: str, following: str) -> bool:
    return line.startswith("| ") and not following.startswith("|-")


def _command_sections(command: str, sections: Sequence[ManualSection]) -> Iterator[ManualSection]:
    """Yield the section that the command's row in the table of commands links to first, or else that table."""
    for table in _pages_named(_COMMANDS_PAGE, sections):
        for first_cell, rest in _rows(table):
            if f"`{command}`" not in first_cell:
                continue
            if link := _FIRST_LINK.search(rest):
                page, anchor = link.groups()
                topic = (page or _COMMANDS_PAGE).removesuffix(".md")
                yield from _linked_sections(topic, anchor or "", sections)
            yield table


def look_up(words: Sequence[str]) -> list[ManualSection]:
    """Search for the arguments of ``confman-tui docs``; raises UsageError if nothing is found."""
    query = " ".join(words) or docs.INDEX
    if found := search(query):
        return found
    headings = {section.heading.lower() for section in _all_sections()}
    similar = get_close_matches(query.lower(), headings.union(docs.topics()), n=1, cutoff=0.8)
    hint = f" did you mean {similar[0]}?" if similar else ""
    raise UsageError(f"the manual has nothing on that;{hint} the topics are {', '.join(docs.topics())}")


def plain_result(found: Sequence[ManualSection]) -> str:
    """Return the best section for a pipe, below its explanation, and name the next best ones. A page is printed
    whole, and a section with its subsections, only if the words are its name."""
    best = found[0]
    if best.is_top_of_page and not best.excerpt_of and not best.explanation:
        return docs.plain_text(best.topic)

    lines = []
    if best.explanation:
        lines += [best.explanation, ""]
    if best.lines:
        lines.append(_heading_line(best))
        lines += _without_other_rows(best)
    if not best.is_top_of_page and not best.excerpt_of:
        for subsection in _subsections_of(best):
            lines.append(_heading_line(subsection))
            lines += subsection.lines

    source = f"From docs {best.topic}."
    others = "; ".join(section.title for section in found[1 : 1 + _MAX_OTHER_SECTIONS])
    if others:
        source += f" See also {others}."
    return docs.plain_links("\n".join(lines)) + f"\n\n{source}"


def _heading_line(section: ManualSection) -> str:
    return f"{'#' * section.level} {section.heading}"


def _subsections_of(section: ManualSection) -> Iterator[ManualSection]:
    following = sections_of(section.topic)[section.number + 1 :]
    return takewhile(lambda later: later.level > section.level, following)


def _without_other_rows(section: ManualSection) -> Iterator[str]:
    """Yield the section's lines. Of a list that only mentions the words, leave out the rows without them."""
    words = section.excerpt_of if _is_reference(section) else ()
    for line, following in pairwise((*section.lines, "")):
        is_row = _is_body_row(line, following)  # a table's header stays
        if not (words and is_row) or any(word in _with_full_paths(line).lower() for word in words):
            yield line
