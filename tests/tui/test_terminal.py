"""The terminal around the screen: variables that mislead, and where copied text goes."""

import os
import subprocess

import pytest

from confman_tui.tui.terminal import capabilities
from tests.support import screen_story
from tests.support.launches import write_program
from tests.support.needed_programs import need
from tests.support.screen import open_screen


@pytest.mark.parametrize(
    ("given", "kept"),
    [
        ({"TERM": "xterm-256color", "COLORTERM": "truecolor", "NO_COLOR": ""}, {"COLORTERM"}),
        ({"TERM": "xterm-256color", "NO_COLOR": "1"}, {"NO_COLOR"}),
        ({"TERM": "screen", "COLORTERM": "truecolor"}, set()),
        ({"TERM": "xterm-256color", "STY": "1.pts-0.host", "COLORTERM": "truecolor"}, set()),
        ({"TERM": "screen-256color", "TMUX": "/tmp/tmux,1,0", "COLORTERM": "truecolor"}, {"COLORTERM"}),
        ({"TERM": "linux", "COLORTERM": "truecolor"}, set()),
    ],
)
def test_variables_of_another_terminal_are_dropped(given, kept):
    capabilities.drop_misleading_variables(given)
    assert given.keys() & {"COLORTERM", "NO_COLOR"} == kept


@pytest.mark.heavy
async def test_in_tmux_its_buffer_gets_what_is_copied(tmp_path, monkeypatch):
    need("tmux")

    def tmux(*command):
        all_words = ["tmux", "-f", os.devnull, "-S", str(tmp_path / "socket"), *command]
        return subprocess.run(all_words, capture_output=True, text=True, check=True).stdout

    tmux("new-session", "-d", "cat")
    try:
        async with open_screen(tmp_path) as board:
            await board.play(screen_story.election_run(screen_story.START))
            monkeypatch.setenv("TMUX", f"{tmp_path / 'socket'},0,0")
            await board.press("c")
            kept = tmux("show-buffer")
            assert board.toasts()[-1] == f"Copied: {kept}"
            monkeypatch.setenv("TMUX", f"{tmp_path / 'nothing'},0,0")
            await board.press("c")
            assert board.toasts()[-1] == f"Sent to the terminal's clipboard: {kept}"
            monkeypatch.delenv("TMUX")
            monkeypatch.setenv("TERM", "linux")
            await board.press("c")
            assert board.toasts()[-1] == "This terminal has no clipboard for programs."
    finally:
        tmux("kill-server")


@pytest.mark.heavy
async def test_in_terminal_app_pbcopy_gets_what_is_copied(tmp_path, monkeypatch):
    write_program(tmp_path / "pbcopy", "import sys; open(__file__ + '.txt', 'wb').write(sys.stdin.buffer.read())")
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setenv("TERM_PROGRAM", "Apple_Terminal")
    async with open_screen(tmp_path) as board:
        await board.play(screen_story.election_run(screen_story.START))
        await board.press("c")
        assert board.toasts()[-1] == f"Copied: {(tmp_path / 'pbcopy.txt').read_text()}"
