"""Replays a saved run from the TUI: a ``confman-tui replay`` child process takes over the terminal."""

from __future__ import annotations

import asyncio
import contextlib
import sys
from collections.abc import Sequence
from pathlib import Path

from textual.app import App, SuspendNotSupported

from confman_tui.core.child_process.start import child_environment
from confman_tui.core.errors import EXIT_INTERRUPTED, EXIT_OK

_TERMINATE_TIMEOUT_S = 2.0


def replay_command(run_id: str, output_dir: Path) -> list[str]:
    """Return the command that replays this run. A replay needs no API key, and gets none (`child_environment`)."""
    return [sys.executable, "-P", "-m", "confman_tui", "replay", run_id, "--output-dir", str(output_dir)]


async def replay(app: App[int], argv: Sequence[str]) -> str:
    """Run the replay on the terminal while the session continues; return why it failed, or an empty string."""
    try:
        # the app writes nothing meanwhile: the terminal belongs to the replay
        with app.batch_update(), app.suspend():
            code = await _run_child_process(argv)
    except SuspendNotSupported:
        return "This terminal can't be given to a replay; `confman-tui replay` shows it."
    except OSError as error:
        return f"The replay can't be started: {error.strerror or error}"
    return "" if code in (EXIT_OK, EXIT_INTERRUPTED) else f"The replay ended with exit code {code}"


async def _run_child_process(argv: Sequence[str]) -> int:
    process = await asyncio.create_subprocess_exec(*argv, env=child_environment())
    try:
        return await process.wait()
    finally:
        if process.returncode is None:  # the app is ending
            process.terminate()
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(process.wait(), _TERMINATE_TIMEOUT_S)
            if process.returncode is None:
                process.kill()
