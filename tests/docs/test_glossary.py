"""The glossary and the search aliases explain each word that a result can show."""

import re
import tomllib

import pytest

from confman_tui import docs
from confman_tui.core.errors import Reason
from confman_tui.docs.search import plain_result, search, sections_of
from confman_tui.results.metrics import METRICS
from confman_tui.results.verdict import State, label_of

ALIASES = tomllib.loads((docs.FOLDER / docs.ALIASES_FILE).read_text(encoding="utf-8"))
LISTED = re.findall(r"^\| (.+?) \| (?!meaning \|)(.+) \|$", docs.read_page(docs.GLOSSARY), flags=re.MULTILINE)
MEANINGS = [*LISTED, *ALIASES["meanings"].items()]
ROWS = [terms.split(", ") for terms, _ in MEANINGS]
SMALL_WORDS = {"a", "an", "the", "of", "in", "is", "with"}


def anchors_of(topic):
    return {section.anchor if section.number else "" for section in sections_of(topic)}


def stems(text):
    """Return the first four letters of each word, so that "crashed" counts for "crashes"."""
    return {word.removesuffix("s")[:4] for word in re.findall(r"[a-z0-9]+", text.lower()) if word not in SMALL_WORDS}


def passages_of(topic, anchor):
    """Return a section's paragraphs, bullets and rows, each with the heading. Examples explain nothing."""
    (section,) = (one for one in sections_of(topic) if anchor == (one.anchor if one.number else ""))
    text = re.sub(r"```.*?```", "", "\n".join(section.lines), flags=re.DOTALL)
    passages = re.split(r"\n\n|\n(?=[-|] )", docs.without_links(text))
    return [f"{section.heading} {passage}" for passage in passages]


def test_each_term_resolves_to_its_own_line():
    """This fails for a term in two lines, and for a line without a link."""
    assert len(ROWS) > 100
    wrong = [term for row in ROWS for term in row if getattr(docs.explain(term), "terms", "") != ", ".join(row)]
    assert wrong == []


def test_each_line_is_in_sentences_and_links_to_a_section():
    for terms, meaning in MEANINGS:
        line = docs.explain(terms.split(", ")[0])
        assert line.anchor in anchors_of(line.topic), terms
        assert meaning.endswith("."), terms


def test_each_alias_of_a_term_resolves_to_the_line_of_that_term():
    for term, words in ALIASES["terms"].items():
        assert term in docs.explain(term).terms.split(", ")
        assert [word for word in words if docs.explain(word) != docs.explain(term)] == []


def test_each_alias_of_a_section_resolves_to_that_section():
    """This fails for a heading that is gone, and for a word that is also listed elsewhere."""
    for section, words in ALIASES["sections"].items():
        topic, _, anchor = section.partition("#")
        assert anchor in anchors_of(topic), section
        for word in words:
            found = docs.explain(word)
            assert (found.topic, found.anchor, found.is_pointer) == (topic, anchor, True), word


def test_a_section_speaks_of_each_of_its_aliases():
    """One passage must have all words of the alias. If none does any more, give the alias a line under [meanings]."""
    unmentioned = []
    for section, words in ALIASES["sections"].items():
        topic, _, anchor = section.partition("#")
        passages = [stems(passage) for passage in passages_of(topic, anchor)]
        for word in words:
            if not any(stems(word) <= passage for passage in passages):
                unmentioned.append((section, word))
    assert unmentioned == []


def test_an_alias_of_a_section_prints_that_section():
    assert plain_result(search("busy machine")).startswith(
        'busy machine: see "Limited by this machine".\n\n## Limited by this machine\n'
    )


def test_every_verdict_reason_and_metric_is_explained():
    words = [label_of(one) for one in (*State, *Reason) if one]
    words += [one.label.removeprefix("reads ").removeprefix("writes ") for one in METRICS]
    assert [word for word in words if docs.explain(word) is None] == []


@pytest.mark.parametrize(
    ("shown", "term"),
    [("P99 ms", "p99"), ("1,003 lost writes", "lost"), ("1 lost write", "lost"), ("node_down", "node down")],
)
def test_case_units_counts_and_plurals_do_not_matter(shown, term):
    assert docs.explain(shown) == docs.explain(term) is not None


@pytest.mark.parametrize("word", ["", "meaning", "lost_s", "no such word", "12"])
def test_other_words_have_no_explanation(word):
    assert docs.explain(word) is None


@pytest.mark.heavy
@pytest.mark.usefixtures("pages_read_once")
def test_looking_up_a_term_prints_no_schema():
    for term, *_ in (*ROWS, *ALIASES["sections"].values()):
        assert "| field |" not in plain_result(search(term)), term
