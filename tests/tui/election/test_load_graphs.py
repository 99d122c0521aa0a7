"""The load's graphs below an election's lanes."""

from dataclasses import replace

import pytest

from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.presentation.graphs.of_election import election_picture
from confman_tui.session.events import SampleRecorded
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.election.load_graphs import ElectionLoad
from confman_tui.tui.election.page import election_page, event_lines
from confman_tui.tui.time_series.store import History
from tests.support.election_stories import plain_election, run_with
from tests.support.event_files import record
from tests.support.replayed import open_replay

THEME = ThemeStyles(True)
ELECTION = plain_election()
PICTURE = election_picture(ELECTION, 1, 1, NO_NAMES)


def load_of(*, has_requests=True):
    history = History()
    for _, event in run_with(ELECTION):
        if has_requests or not isinstance(event, SampleRecorded):
            history.apply(event)
    return ElectionLoad.around(ELECTION, PICTURE, history)


def page_of(width, height, load):
    return election_page(PICTURE, event_lines(PICTURE, width, THEME), 0, width, height, THEME, load)


def test_an_election_without_load_has_no_graphs():
    assert load_of(has_requests=False) is None


def test_the_election_keeps_half_of_the_axis_however_long_users_stall():
    load = ElectionLoad.around(replace(ELECTION, client_stall_s=7.0, recover90_s=9.0), PICTURE, load_of().history)
    assert PICTURE.end_s - PICTURE.start_s > (load.end_s - load.start_s) / 2


def test_the_throughput_is_empty_below_the_write_downtime_and_the_fault_is_above_zero():
    lines = [line.plain for line in page_of(118, 38, load_of()).above]
    writes = next(line for line in lines if line.startswith("writes"))
    lowest_row = next(line for line in lines if line.lstrip().startswith("0 │"))
    first = writes.index("░")
    last = writes.rindex("░")
    assert "█" not in lowest_row[first + 3 : last - 3]
    assert "█" in lowest_row[:first]
    assert "█" in lowest_row[last:]
    fault_column = next(line.index("⚑") for line in lines if "━⚑" in line)
    assert next(line.index("╵0 s") for line in lines if "╵0 s" in line) == fault_column


@pytest.mark.parametrize(("width", "height"), [(38, 50), (78, 34), (118, 38), (198, 48)])
def test_the_graphs_fill_the_pane_and_leave_the_list_its_rows(width, height):
    page = page_of(width, height, load_of())
    assert any("latency" in line.plain for line in page.above)
    assert len(page.above) + 1 + page.list_rows + len(page.below) == height
    assert 4 <= page.list_rows <= len(page.listed)
    assert max(line.cell_length for line in page.above) <= width


def test_a_low_pane_looks_as_without_load():
    assert page_of(78, 18, load_of()) == page_of(78, 18, None)


@pytest.mark.heavy
async def test_a_replay_has_the_graphs(tmp_path):
    async with open_replay(record(tmp_path, run_with(ELECTION)), (120, 40)) as replay:
        await replay.press("W", "space", "n")
        assert "throughput · requests/s" in "".join(replay.lines())
