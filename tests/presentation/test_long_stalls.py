"""A session's summary shows a client stall that its write downtime would understate."""

import re
from dataclasses import replace

from confman_tui.presentation.building.session_page import session_page
from confman_tui.presentation.printed_summary import session_text
from confman_tui.presentation.tables.terminal import Terminal
from confman_tui.results.command import CommandResult
from tests.support.pages import unwrapped
from tests.support.result_samples import NODES, election, result


def summary_with(*elections):
    command = CommandResult((result("write-1u", elections=()), result(elections=elections)))
    return unwrapped(session_text(session_page(command), "", Terminal(80)))


def stalled_for(seconds, **changes):
    return replace(election(), without_writes_s=1.3, client_stall_s=seconds, stalled_users=10, **changes)


def test_the_longest_is_given_with_its_stalled_writes():
    text = summary_with(stalled_for(4.0), stalled_for(7.06, stuck_writes=9, stuck_s=7.0, stuck_on=NODES[1]))
    assert re.search(r"#2, at \S+ s: client stall 7.06 s \(10 users\), the longest of 2; 9 writes were stalled", text)


def test_a_stall_about_as_long_as_the_downtime_is_left_out():
    assert "client stall" not in summary_with(stalled_for(1.4))
