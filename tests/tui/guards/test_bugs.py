"""A bug in a dialog closes the dialog; one in the main screen or its state ends the app."""

import asyncio
from contextlib import asynccontextmanager

import pytest
from textual.widgets import Static

from confman_tui.core.errors import EXIT_CRASH
from confman_tui.core.traceback_file import save_traceback
from confman_tui.session.events import ConfirmationNeeded, Phase, PhaseChanged
from confman_tui.settings.volume import SeedVolume
from confman_tui.tui.actions.dialogs import CommandPaletteProvider
from confman_tui.tui.nodes.screen import NodeScreen
from confman_tui.tui.saved_runs import reading
from confman_tui.tui.screens.choice import TierDialog
from confman_tui.tui.screens.confirm import ConfirmDialog
from confman_tui.tui.screens.dialog import Box, Dialog
from confman_tui.tui.screens.help import HelpDialog
from confman_tui.tui.state import updates
from confman_tui.tui.widgets.header import Header
from confman_tui.wording.finding_text import finding_text
from tests.support.fake_session import FakeSession
from tests.support.screen import open_screen
from tests.support.waiting import until

pytestmark = pytest.mark.heavy

VALUE = "hunter2"


def broken(self=None, *arguments, **keywords):
    raise ZeroDivisionError(VALUE)


def without_arguments(self):
    raise ZeroDivisionError(VALUE)


@asynccontextmanager
async def screen_with_a_bug(folder):
    """Yield a dashboard that must have saved one traceback, without values, by its end."""
    async with open_screen(folder, every_frame=True) as board:
        yield board
        assert isinstance(board.app.crash, ZeroDivisionError)
        board.app._exception = None  # or `run_test` raises it
    (saved,) = folder.glob("traceback-*.txt")
    assert "raise ZeroDivisionError(VALUE)" in saved.read_text()
    assert VALUE not in saved.read_text()
    (finding,) = board.app.findings()
    assert finding.exit_code == EXIT_CRASH
    assert finding_text(finding) == f"this is a bug in confman-tui; the traceback is in {saved}"


async def assert_the_dashboard_goes_on(board):
    await until(lambda: any("this is a bug in confman-tui" in toast for toast in board.toasts()), "the message")
    assert board.at_home()
    await board.send("1")
    assert [call[0] for call in board.session.calls] == ["start", "run_scenarios"]
    assert not board.app.has_failed


@pytest.mark.parametrize(
    ("owner", "name", "packet"),
    [
        (HelpDialog, "__init__", "?kq"),
        (Box, "__init__", "?kq"),
        (HelpDialog, "compose", "?kq"),
        (HelpDialog, "on_mount", "?kq"),
        (Box, "on_mount", "ykq"),
        (Box, "on_resize", "y"),
        (Box, "on_key", "yx"),
        (Box, "on_unmount", "yq"),
        (Box, "render_lines", "y"),
        (Box, "get_content_height", "y"),
        (HelpDialog, "action_copy_text", "?ckq"),
        (NodeScreen, "show", "\t\r"),
        (FakeSession, "configure", "u\r"),
        (FakeSession, "preview_fault", "k"),
        (reading, "list_runs", "h"),
        (CommandPaletteProvider, "_actions_and_obstacles", "okq"),
    ],
    ids=lambda value: getattr(value, "__name__", repr(value)),
)
async def test_a_bug_in_a_dialog_closes_it_and_the_dashboard_goes_on(tmp_path, monkeypatch, owner, name, packet):
    async with screen_with_a_bug(tmp_path) as board:
        monkeypatch.setattr(owner, name, without_arguments if name.startswith("on_") else broken, raising=False)
        await board.send(packet)
        await assert_the_dashboard_goes_on(board)


@pytest.mark.parametrize("schedule", ["timer", "after refresh", "loop"])
async def test_a_bug_in_a_callback_closes_only_its_dialog(tmp_path, schedule):
    async with screen_with_a_bug(tmp_path) as board:
        await board.send("y?")
        dialog = board.app.screen
        callback = without_arguments.__get__(dialog)
        if schedule == "timer":
            dialog.set_interval(0.01, callback)
        elif schedule == "after refresh":
            dialog.call_after_refresh(callback)
        else:
            asyncio.get_running_loop().call_soon(callback)
        await until(lambda: isinstance(board.app.screen, TierDialog), "the dialog beneath")
        await board.send("q")
        await assert_the_dashboard_goes_on(board)


async def test_a_dialog_that_fails_to_open_by_itself_loses_no_event(tmp_path, monkeypatch):
    async with screen_with_a_bug(tmp_path) as board:
        monkeypatch.setattr(ConfirmDialog, "__init__", broken)
        await board.emit(
            ConfirmationNeeded(SeedVolume(10_000, 1024**2), board.clock.now),
            PhaseChanged(Phase.SEEDING, board.clock.now),
        )
        assert board.app.state.phase is Phase.SEEDING
        assert not board.app.has_failed


@pytest.mark.parametrize(("owner", "name"), [(Header, "show"), (Header, "render_lines"), (updates, "apply")])
async def test_a_bug_in_the_main_screen_ends_the_app_even_below_a_dialog(tmp_path, monkeypatch, owner, name):
    async with screen_with_a_bug(tmp_path) as board:
        await board.send("y")
        monkeypatch.setattr(owner, name, broken)
        board.session.emit(PhaseChanged(Phase.SEEDING, board.clock.now))
        await until(lambda: not board.app.is_running, "the app's end")
        assert board.app.has_failed


def test_only_the_first_traceback_is_saved_and_elsewhere_if_need_be(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    (tmp_path / "file").touch()
    first = KeyError(VALUE)
    first.__cause__ = OSError(VALUE)
    (saved,) = {save_traceback(error, tmp_path / "file" / "results") for error in (first, ValueError())}
    assert saved.is_relative_to(tmp_path / "state")
    assert [line for line in saved.read_text().splitlines() if "Error" in line] == ["OSError", "KeyError", "ValueError"]


async def test_a_worker_whose_result_comes_while_its_dialog_closes_is_no_bug(tmp_path):
    loaded = asyncio.Event()

    class SlowToRemove(Static):
        async def on_unmount(self):
            await until(lambda: not self.screen.query("#result"), "the removal of the other widget")
            loaded.set()
            await until(lambda: self.screen.worker.is_finished, "the worker's end")

    class Loading(Dialog):
        def compose(self):
            yield Static(id="result")
            yield SlowToRemove()

        def on_mount(self):
            self.worker = self.run_worker(self.load())

        async def load(self):
            await loaded.wait()
            self.query_one("#result", Static).update("loaded")

    async with open_screen(tmp_path) as board:
        dialog = Loading()
        await board.app.push_screen(dialog)
        await board.app.pop_screen()
        assert (loaded.is_set(), dialog.worker.is_cancelled, board.app.crash) == (True, True, None)
