"""What is printed where the encoding lacks its characters, and terminals that can't show a screen."""

import os
import subprocess
import sys
import unicodedata
from collections.abc import Iterable
from pathlib import Path

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.core.streams import check_terminal_supports_tui
from confman_tui.core.text import glyphs as signs
from confman_tui.presentation.renderers.text_rounds import PHASE_GLYPHS
from confman_tui.results.thresholds.text import THRESHOLD_GLYPHS
from confman_tui.tui.charts.lanes import FRESH_GLYPH, REFUSED_GLYPH, STALE_GLYPH
from confman_tui.tui.charts.palette import CAUSE_GLYPHS, FAULT_GLYPH, FAULT_UNDONE_GLYPH, LANE_GLYPHS, STATE_GLYPHS
from confman_tui.tui.saved_runs.listing import RunMarker
from tests.support.program import environment

TABLES = """
from confman_tui.core.streams import open_missing_streams, write_result
from tests.support.pages import in_pipe
from tests.support.pages import in_pipe
from tests.support.pages import in_pipe
from tests.support import result_samples as samples
open_missing_streams()
write_result(in_pipe(samples.result(), samples.result("mixed-10u")))
write_result(in_pipe(samples.user_series({1: 1500, 10: 3000, 50: 3100})))
write_result(in_pipe(samples.sweep()))
write_result("━━── ±0.5 µs … \\udc80 ä 語")
"""


@pytest.mark.heavy
@pytest.mark.parametrize("encoding", ["ascii", "latin-1", "utf-8"])
def test_tables_and_bars_are_printed_in_any_encoding(encoding, tmp_path):
    printed = subprocess.run(
        [sys.executable, "-c", TABLES],
        env=environment(tmp_path, PYTHONIOENCODING=encoding),
        cwd=Path(__file__).parents[2],
        capture_output=True,
        check=True,
    ).stdout.decode(encoding)
    lines = printed.splitlines()
    expected = {"ascii": "==-- ~0.5 us . ? a ?", "latin-1": "==-- ±0.5 µs . ? ä ?", "utf-8": "━━── ±0.5 µs … ? ä 語"}
    assert lines[-1] == expected[encoding]
    assert any("██" in line or "##" in line for line in lines[:-1]), "the bars"


@pytest.mark.parametrize(
    ("term", "encoding", "drawn"),
    [("linux", "utf-8", "√ ═ * ä"), ("linux", "latin-1", "✓ ━ ★ ä"), ("xterm", "utf-8", "✓ ━ ★ ä")],
)
def test_only_a_console_with_utf_8_gets_the_glyphs_of_its_font(term, encoding, drawn, monkeypatch, tmp_path):
    monkeypatch.setenv("TERM", term)
    near, far = os.openpty()
    with os.fdopen(near, "rb"), os.fdopen(far, "w", encoding=encoding) as terminal:
        assert signs.drawable("✓ ━ ★ ä", terminal) == drawn
    with (tmp_path / "file").open("w", encoding=encoding) as file:
        assert signs.drawable("✓ ━ ★ ä", file) == "✓ ━ ★ ä"


GROUPS: dict[str, Iterable[str]] = {
    "states of a node": STATE_GLYPHS.values(),
    "a node's lane": [*LANE_GLYPHS.values(), FAULT_GLYPH, FAULT_UNDONE_GLYPH],
    "causes of failures": CAUSE_GLYPHS.values(),
    "ends of a run": RunMarker,
    "thresholds": THRESHOLD_GLYPHS.values(),
    "phases of an election": PHASE_GLYPHS.values(),
    "reads": [FRESH_GLYPH, STALE_GLYPH, REFUSED_GLYPH],
}


@pytest.mark.parametrize("table", [signs.ASCII_TABLE, signs.CONSOLE_TABLE], ids=["ASCII", "console"])
def test_distinct_glyphs_get_distinct_substitutes(table):
    for name, glyphs in GROUPS.items():
        replaced = {glyph: str(glyph).translate(table) for glyph in glyphs}
        assert len(set(replaced.values())) == len(replaced), (name, replaced)


def test_each_glyph_has_a_substitute():
    files = set(Path(signs.__file__).parents[2].rglob("*.py")) - {Path(signs.__file__)}
    texts = "".join(file.read_text(encoding="utf-8") for file in files)
    strange = {sign for sign in texts if not sign.isascii() and not unicodedata.category(sign).startswith("M")}
    assert {sign for sign in strange if signs.to_ascii(sign) == "?"} <= set("❌✅"), "those are for Markdown only"
    shown = "".join(strange | {chr(0x2800 + dots) for dots in range(256)}).translate(signs.CONSOLE_TABLE)
    assert not set(shown) & set("★▂▃▅▆▇⠤⣿"), "a console's font lacks them"


def test_a_terminal_that_cannot_show_the_tui_is_refused():
    with pytest.raises(UsageError, match="TERM is dumb: use --headless"):
        check_terminal_supports_tui({"TERM": "dumb"})
    check_terminal_supports_tui({"TERM": "xterm"})
