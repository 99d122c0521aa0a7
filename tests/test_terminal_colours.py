"""``runs``, ``compare`` and ``status`` on a terminal: the text of a pipe, with colour unless NO_COLOR is set."""

import re
import sys

import pytest

from confman_tui.cli import main
from confman_tui.cluster.health.model import ClusterHealth, MemberEvidence, MemberHealth, Role
from confman_tui.presentation.tables.terminal import Terminal
from confman_tui.printing.status import status_text
from tests.support.compared_runs import in_turn, keep, result_of_seed

ESCAPE = re.compile(r"\x1b\[[\d;]*m")


@pytest.mark.parametrize(
    ("words", "painted"), [(["runs"], "\x1b[2mrun  "), (["compare", "old..new"], "\x1b[1;31m✗ worse: ")]
)
def test_a_terminal_gets_the_text_of_a_pipe_in_colour(words, painted, tmp_path, capsys, monkeypatch):
    for label, seeds, tail in (("old", range(5), 1.0), ("new", range(10, 15), 1.3)):
        for seed in seeds:
            name = f"2026-11-24T13.30.{seed:02}-write-10u-small"
            keep(tmp_path, name, result_of_seed(seed, tail=tail), label=label, started=in_turn(seed))

    def printed():
        assert main([*words, "--output-dir", str(tmp_path)]) == 0
        return capsys.readouterr().out

    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.delenv("NO_COLOR", raising=False)
    piped = printed()
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    coloured = printed()
    monkeypatch.setenv("NO_COLOR", "1")
    assert "\x1b" not in piped
    assert painted in coloured
    assert ESCAPE.sub("", coloured) == printed()
    first_line, rest = printed().split("\n", 1)
    first_line = first_line.removeprefix("✗ ").replace(" · ", "; ", 1)
    assert f"{first_line}\n{rest}" == piped, "only a terminal has the verdict's glyph"


def test_status_says_in_plain_words_and_in_red_what_failed():
    members = (
        MemberHealth("n1", "http://127.0.0.1:1", Role.LEADER, True, evidence=MemberEvidence(responds=True)),
        MemberHealth("n2", "http://127.0.0.1:2", Role.DOWN, True, evidence=MemberEvidence(responds=False)),
    )
    health = ClusterHealth(1.0, members)
    plain, coloured = status_text(health, 100), status_text(health, 100, Terminal(colour=True))
    assert ESCAPE.sub("", coloured) == plain
    assert re.search(r"\x1b\[1;31mn2 .* down +no response", coloured)
    assert "not checked: whether reads succeed; replication progress; links between members" in plain
