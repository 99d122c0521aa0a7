"""The lines of ``watch --json``."""

import json

from confman_tui.cluster.unobserved import Blindness, Unobserved
from confman_tui.printing.json_lines_printer import JsonLinesPrinter
from confman_tui.session.events import Level, NoticeGiven, TimeNotObserved

AT = 1_780_000_000.0


def test_the_summary_stays_the_last_line_although_events_come_while_the_session_closes(capfd):
    printer = JsonLinesPrinter()
    printer(NoticeGiven(Level.INFO, "early", AT))
    printer.print_summary({"event": "ended"})
    printer(TimeNotObserved(Unobserved(AT, None, Blindness.UNREACHABLE)))
    printer(NoticeGiven(Level.ERROR, "the disk is full", AT))
    printer.wait_until_printed()
    printed = capfd.readouterr()
    assert [json.loads(line)["event"] for line in printed.out.splitlines()] == ["notice", "ended"]
    assert printed.err == "confman-tui: the disk is full\n"
