"""The history on a real terminal: a run opened, replayed by the program's own command, and back again."""

import pytest

from tests.support import screen_runs, screen_story
from tests.support.odd_servers import free_port
from tests.support.random_input import ESCAPE
from tests.support.terminal import TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

ENTERED_ALTERNATE_SCREEN = b"\x1b[?1049h"
START = screen_story.START


def test_p_gives_the_terminal_to_the_replay_and_takes_it_back(tmp_path):
    story = [(at, event) for at, event in screen_story.election_run(START) if at >= START + 46 or at == START]
    screen_runs.keep(tmp_path / "results", screen_runs.result(started=START + 46), story)
    # nothing listens there: the kept runs need no cluster
    screen = TerminalProgram(["--nodes", f"http://127.0.0.1:{free_port()}"], tmp_path)
    try:
        screen.wait_shows("help")
        screen.press("h")
        screen.wait_shows("keys at")  # of the run under the cursor: it was read
        screen.press("\r")
        screen.wait_shows("p replay")
        screen.press("p")
        screen.wait_shows("REPLAY")
        wait_for(lambda: screen.written.count(ENTERED_ALTERNATE_SCREEN) >= 2, screen.said)
        screen.press("q")
        wait_for(lambda: screen.written.count(ENTERED_ALTERNATE_SCREEN) >= 3, screen.said)
        returned_at = screen.written.rindex(ENTERED_ALTERNATE_SCREEN)
        wait_for(lambda: b"p replay" in screen.written[returned_at:], screen.said)
        screen.press(f"{ESCAPE}hq")  # the same key again would count as closing one view twice
        assert screen.wait_end() == 3, "no cluster was found"
        screen.wait_restored()
        assert b"Traceback" not in screen.written
    finally:
        screen.end()
    screen.assert_nothing_left()
