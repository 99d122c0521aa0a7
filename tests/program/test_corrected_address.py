"""The whole program starts with a wrong address, which the user corrects."""

import pytest

from tests.support.confman_server import Server
from tests.support.odd_servers import free_port
from tests.support.terminal import LEFT_ALTERNATE_SCREEN, TerminalProgram

pytestmark = pytest.mark.heavy


@pytest.mark.parametrize("command", [["--duration", "0.3"], ["watch"]])
def test_nothing_of_the_wrong_address_stays(tmp_path, command):
    with Server() as server:
        wrong = f"127.0.0.1:{free_port()}"
        screen = TerminalProgram([*command, "--nodes", wrong], tmp_path)
        try:
            screen.wait_shows(wrong)
            screen.wait_shows("change endpoints")
            screen.press("\r")
            screen.wait_shows("separated by commas")
            screen.press(f"{server.url}\r")
            screen.wait_shows("★")
            if "watch" in command:
                screen.wait_shows("healthy")
            else:
                screen.wait_idle()
                screen.press("1")
                screen.summary("write-1u")
            assert screen.leave() == 0, screen.said()
        finally:
            screen.end()
    assert wrong.encode() not in screen.written.partition(LEFT_ALTERNATE_SCREEN)[2]
    assert len(list(tmp_path.glob("results/runs/*/run.json"))) == 1
    assert not [path for path in tmp_path.rglob("*") if path.is_file() and wrong.encode() in path.read_bytes()]
    screen.assert_nothing_left()
