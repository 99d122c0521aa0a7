"""The glossary and the search aliases explain each word that a result can show."""

import re
import tomllib

import pytest

from confman_tui import docs
from confman_tui.core.errors import Reason
from confman_tui.docs.search import plain_result, search, sections_of
from confman_tui.results.metrics import METRICS
from confman_tui.results.verdict import State, label_of

ROWS = [
    terms.split(", ")
    for terms in re.findall(r"^\| (.+?) \| .+ \|$", docs.read_page(docs.GLOSSARY), flags=re.MULTILINE)
    if terms != "term"
]
ALIASES = tomllib.loads((docs.FOLDER / docs.ALIASES_FILE).read_text(encoding="utf-8"))


def test_each_term_resolves_to_its_own_line():
    """This fails for a term in two lines, and for a line without a link."""
    assert len(ROWS) + len(ALIASES["sections"]) > 100
    wrong = [term for row in ROWS for term in row if getattr(docs.explain(term), "terms", "") != ", ".join(row)]
    assert wrong == []


def test_each_alias_of_a_term_resolves_to_the_line_of_that_term():
    for term, words in ALIASES["terms"].items():
        assert term in docs.explain(term).terms.split(", ")
        assert [word for word in words if docs.explain(word) != docs.explain(term)] == []


def test_each_alias_of_a_section_resolves_to_that_section():
    """This fails for a heading that is gone, and for a word that is also listed elsewhere."""
    for section, words in ALIASES["sections"].items():
        topic, _, anchor = section.partition("#")
        assert anchor in {one.anchor if one.number else "" for one in sections_of(topic)}, section
        for word in words:
            found = docs.explain(word)
            assert (found.topic, found.anchor, found.is_pointer) == (topic, anchor, True), word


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
