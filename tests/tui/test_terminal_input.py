"""The terminal's bytes become keys, pastes and mouse events. A mouse report of the old style presses no key."""

import sys
from itertools import combinations, pairwise
from types import SimpleNamespace

import pytest
from textual import _parser
from textual.events import Key, Paste

from confman_tui.tui import textual_hacks

REPORTS = {
    "a move on the left": b"\x1b[MC\x5c2",
    "a move beyond column 95": b"\x1b[MC\x842",
    "column and row are a character of UTF-8": b"\x1b[MC\xc3\xa4",
    "the row begins such a character": b"\x1b[MC\x84\xe2",
    "a press": b"\x1b[M \xa0q",
    "a release": b"\x1b[M#\xffq",
    "the wheel": b"\x1b[M`\x84a",
    "a further button": b"\x1b[M\xa0\x84a",
    "beyond the last column that has a byte": b"\x1b[MC\x00a",
    "a column that has wrapped around": b"\x1b[MC\na",
}


@pytest.fixture
def events_of(monkeypatch):
    """Return a function from reads, each followed by a pause, to the names of what they cause."""
    clock = SimpleNamespace(now=100.0)
    monkeypatch.setattr(textual_hacks, "time", SimpleNamespace(monotonic=lambda: clock.now))
    monkeypatch.setattr(_parser, "get_time", lambda: clock.now)

    def name_of(event):
        if isinstance(event, Key):
            return event.key
        return f"paste {event.text}" if isinstance(event, Paste) else type(event).__name__

    def events_of(*reads, pause_s=0.01, encoding="utf-8"):
        monkeypatch.setattr(sys, "stdin", SimpleNamespace(encoding=encoding))
        parser = textual_hacks.TerminalParser()
        events = []
        for read in reads:
            events += parser.feed(read.decode("latin-1"))
            clock.now += pause_s
            events += parser.tick()
        clock.now += 5
        return [name_of(event) for event in (*events, *parser.tick())]

    return events_of


def splits_of(data):
    """Yield the data in single bytes, and in all ways to make up to three reads."""
    yield [bytes([byte]) for byte in data]
    for count in range(3):
        for cuts in combinations(range(1, len(data)), count):
            yield [data[start:end] for start, end in pairwise((0, *cuts, len(data)))]


@pytest.mark.parametrize("report", REPORTS.values(), ids=REPORTS)
def test_an_old_report_presses_no_key_and_swallows_none(events_of, report):
    for reads in splits_of(b"x" + report * 2 + "ä".encode()):
        assert events_of(*reads) == ["x", "ä"], reads


@pytest.mark.parametrize(("cut", "keys"), [(1, ["escape"]), (2, ["left_square_bracket"]), (3, []), (4, []), (5, [])])
def test_the_late_rest_of_a_report_presses_no_key(events_of, cut, keys):
    """Before the ``M`` has come, Textual's wait for the rest of a sequence ends as it does for any other."""
    report = b"\x1b[MC\x842"
    assert events_of(report[:cut], report[cut:] + b"q", pause_s=0.5) == [*keys, "q"]


def test_a_report_whose_rest_never_comes_swallows_no_later_key(events_of):
    assert events_of(b"\x1b[MC", b"q", pause_s=1.5) == ["q"]
    assert events_of(b"\x1b[MC\x1b[MC\x842q") == ["q"]


def test_escape_is_neither_lost_before_a_report_nor_joined_to_the_next_key(events_of):
    assert events_of(b"\x1b\x1b[MC\x842q") == ["escape", "q"]
    assert events_of(b"\x1b", b"\x1b[MC\x842q") == ["escape", "q"]
    assert events_of(b"\x1b", b"[", b"q", pause_s=0.2) == ["escape", "left_square_bracket", "q"]


@pytest.mark.parametrize(
    ("text", "events"),
    [
        ("[Ma語", ["left_square_bracket", "M", "a", "語"]),
        ("\x1b[A\x1b", ["up", "escape"]),
        ("\x1b[200~[Mä語\x1b[201~", ["paste [Mä語"]),
        ("\x1b[<0;120;9M\x1b[<0;120;9m", ["MouseDown", "MouseUp"]),
        ("\x1b[<64;120;9Mq", ["MouseScrollUp", "q"]),
    ],
)
def test_other_input_arrives_however_it_is_split(events_of, text, events):
    for reads in splits_of(text.encode()):
        assert events_of(*reads) == events, reads


def test_text_is_decoded_as_the_terminal_encodes_it(events_of):
    assert events_of(b"\xe4q", encoding="latin-1") == ["ä", "q"]
    assert events_of(b"\xe4q") == ["q"]
