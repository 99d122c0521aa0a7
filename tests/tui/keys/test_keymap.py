"""Keys of the settings file that can't work are said before the screen starts."""

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.tui.keys.keymap import check_keymap
from tests.support.fake_session import FakeSession
from tests.support.screen import TestClock, make_app, open_screen
from tests.support.waiting import until


@pytest.mark.parametrize(
    ("keymap", "said"),
    [
        ({"fly": "z"}, "the action 'fly' is not known"),
        ({"kill": "f99"}, "there is no key 'f99'"),
        ({"kill": "[red]x"}, "there is no key '[red]x'"),
        ({"kill": ""}, "there is no key ''"),
        ({"stop": "s", "kill": "s"}, "stop and kill share the key 's'"),
        ({"zoom_in": "plus", "help": "+"}, "zoom_in and help share the key '+'"),
    ],
)
def test_wrong_keys_are_named(keymap, said):
    with pytest.raises(UsageError) as caught:
        check_keymap(keymap)
    assert said in str(caught.value)


@pytest.mark.parametrize(
    "keymap", [{}, {"kill": "f9"}, {"kill": "K,f9"}, {"stop": "k", "kill": "s"}, {"help": "f1,question_mark"}]
)
def test_right_keys_pass(keymap):
    assert check_keymap(keymap) == keymap


async def test_the_users_keys_win_over_defaults_that_came_later(tmp_path):
    assert check_keymap({"kill": "b", "revive": "r"}) == {"kill": "b", "revive": "r", "put_back": ""}
    async with open_screen(tmp_path, keymap={"kill": "b"}) as board:
        assert "b kill leader" in board.text()
        log = " ".join(line.plain_text for line in board.app.state.log.lines)
        assert "reset data: no key, since [keys] gives b to another action; put_back there sets one" in log
        await board.press("b")
        await until(lambda: bool(board.asked("cause_fault")), "the fault")
        assert board.asked("put_back") == []


def test_the_app_does_not_start_with_wrong_keys(tmp_path):
    with pytest.raises(UsageError):
        make_app(tmp_path, FakeSession(), TestClock(), keymap={"kill": "q", "quit": "q"})
