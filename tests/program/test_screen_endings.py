"""However the program on a terminal ends, whatever it is doing: by signals, ^C, a closed window or a hasty person.

Session, engine and Locust live on threads of the screen's process: none of them may hold up its end.
"""

import contextlib
import signal
import socket
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from confman_tui.core.errors import EXIT_INTERRUPTED, EXIT_OK, EXIT_WORKER_FAILED
from tests.support.confman_server import Server
from tests.support.terminal import SCREEN_DEMO, TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

WORKER = "confman_tui.load.workers.local_worker"


ENDINGS: dict[str, Callable[[TerminalProgram], object]] = {
    "SIGTERM": lambda screen: screen.process.send_signal(signal.SIGTERM),
    "SIGHUP": lambda screen: screen.process.send_signal(signal.SIGHUP),
    "SIGINT": lambda screen: screen.process.send_signal(signal.SIGINT),
    # as a terminal in raw mode passes it on
    "control-c": lambda screen: screen.leave("\x03"),
    "closed window": lambda screen: screen.hang_up(),
}


def silent():
    """A node that takes connections and never answers."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield f"http://127.0.0.1:{listener.getsockname()[1]}", lambda **wanted: None


def answering():
    """A node that answers, in a way that can be changed."""
    with Server() as server:
        yield server.url, server.control


class Phase:
    """How the program gets into one phase, and how it is seen to be there."""

    def __init__(self, home, name, stack):
        self.name = name
        self.control: Callable[..., object] = lambda **wanted: None
        if name == "election":
            # the one that is left of two nodes can't win it
            arguments = [*SCREEN_DEMO, "--demo-nodes", "2"]
        else:
            node = silent if name == "finding" else answering
            url, self.control = stack.enter_context(contextlib.contextmanager(node)())
            arguments = ["--nodes", url, "--host", url]
        arguments += {
            "seeding": ["--tier", "xlarge"],
            "running": ["--rate", "50"],
            "verifying": ["--duration", "1"],
        }.get(name, [])
        home.mkdir()
        self.screen = TerminalProgram(arguments, home)
        stack.callback(self.screen.end)

    def lead_there(self):
        """Press what leads there, and wait until it has begun."""
        screen = self.screen
        if self.name in ("running", "election", "verifying"):
            screen.start_writing()
        if self.name == "election":
            screen.press("k")
            screen.wait_shows("No write will succeed until a node is back")
            screen.press("y")
            screen.wait_shows("no leader")
        elif self.name == "verifying":
            # reading back takes a while then
            self.control(delay_s=0.25)
            screen.wait_shows("checking acknowledged writes")
        elif self.name == "seeding":
            screen.wait_shows("seeding")
        elif self.name == "finding":
            screen.wait_shows("looking for the cluster")
        elif self.name == "cleaning":
            screen.wait_idle()
            self.control(delay_s=0.1)
            screen.press("q")
            screen.wait_shows("quitting: cleaning up")
        screen.note_ports()


PHASES: dict[str, tuple[str, ...]] = {
    "finding": ("SIGTERM", "control-c"),
    "seeding": ("SIGHUP",),
    "running": ("SIGTERM",),
    "election": ("closed window",),
    "verifying": ("SIGINT",),
    "cleaning": ("SIGINT", "closed window"),
}
"""The three signals take one way through the program: each is tried in one phase, and what is neither a signal nor
another phase's in the phase that has the most to end. ``test_surroundings.py`` closes the window of a run."""


def end_in(phase, ending, home):
    """One program, from its start to its end."""
    with contextlib.ExitStack() as stack:
        made = Phase(home, phase, stack)
        screen = made.screen
        made.lead_there()
        ENDINGS[ending](screen)
        code = screen.wait_end()
        if ending != "closed window":
            screen.wait_restored()
        assert b"Traceback" not in screen.written, (ending, screen.said())
        if ending.startswith("SIG"):
            # one that comes when the last cleaning is all but done may find nothing left to interrupt
            assert code == EXIT_INTERRUPTED or (phase == "cleaning" and code == EXIT_OK), (ending, screen.said())
        if phase in ("running", "election", "verifying"):
            assert (home / "results" / "small-write-10u_summary.json").exists(), f"{ending}: the figures so far"
        screen.assert_nothing_left()


def end_in_each(phase, endings, home):
    """One program per ending, beside each other, because most of the time goes into starting them; each has a terminal,
    a home and a cluster of its own."""
    with ThreadPoolExecutor(4) as pool:
        waiting = [pool.submit(end_in, phase, ending, home / ending) for ending in endings]
    for each in waiting:
        each.result()


@pytest.mark.parametrize(
    "phase",
    [pytest.param(phase, marks=pytest.mark.slow) if phase not in ("seeding", "running") else phase for phase in PHASES],
)
def test_it_ends_in_order_in_every_phase(phase, tmp_path):
    end_in_each(phase, PHASES[phase], tmp_path)


def leave_in_a_hurry(screen):
    while screen.process.poll() is None:
        # the first asks where something would be lost, the second says yes, the third leaves at once
        with contextlib.suppress(OSError):
            screen.press("q")
        with contextlib.suppress(AssertionError):
            wait_for(lambda: screen.process.poll() is not None, "its end", 0.2)


@pytest.mark.parametrize("phase", ["verifying", "cleaning"])
def test_a_person_in_a_hurry_waits_for_nothing(phase, tmp_path):
    """The node answers nothing any more while the program goes: it did not wait for an answer, nor for its limits."""
    with contextlib.ExitStack() as stack:
        made = Phase(tmp_path / "home", phase, stack)
        screen = made.screen
        made.lead_there()
        made.control(delay_s=3600.0)
        leave_in_a_hurry(screen)
        screen.wait_restored()
        assert b"Traceback" not in screen.written
        screen.wait_shows("left at once; ")
        assert b"cleaning failed" not in screen.written, "it gave up by itself"
        wait_for(lambda: not screen.family(), lambda: f"processes left: {screen.family()}")


@pytest.mark.parametrize(
    "is_hurried", [False, pytest.param(True, marks=pytest.mark.slow)], ids=["after it was shown", "at once"]
)
def test_a_run_that_lost_its_workers_gives_the_code_of_that(is_hurried, tmp_path):
    """As without a screen; if the user leaves at once, 130 takes precedence, and the reason is still printed."""
    with Server() as server:
        screen = TerminalProgram(
            ["--nodes", server.url, "--host", server.url, "--workers", "1", "--rate", "100"], tmp_path
        )
        try:
            screen.start_writing()
            seeded = server.control()["put"]
            wait_for(lambda: server.control()["put"] > seeded + 100, "some load")
            for worker in screen.of_module(WORKER):
                worker.kill()
            if is_hurried:
                screen.wait_shows("ended by signal 9")
                leave_in_a_hurry(screen)
                assert screen.wait_end() in (EXIT_WORKER_FAILED, EXIT_INTERRUPTED)
            else:
                assert screen.summary("write-10u")["invalid"].startswith("worker-")
                assert screen.leave() == EXIT_WORKER_FAILED
                assert screen.shows("the results are invalid: worker-")
                assert screen.shows("exit code 7: write-10u: ")
        finally:
            screen.end()
