"""The program as it is, but that a file says whether its registers are written and read, or pause.

For `read_check_cost`.
"""

import asyncio
import os
import secrets
import sys
from pathlib import Path

from confman_tui.cli import main
from confman_tui.observer.client import Observer

VARIABLE = "READ_CHECK_COST_FILE"
"""Names the file. It holds `CHECKED` or `UNCHECKED`."""
CHECKED = "checked"
UNCHECKED = "unchecked"
LOOK_EVERY_S = 0.1

_start, _stop = Observer.start_registers, Observer.stop_registers
_looks: list[asyncio.TimerHandle] = []
"""The next look at the file, if there is one."""


def _look(observer: Observer, path: Path, present: str) -> None:
    """Do what the file says. The registers are new ones after each pause."""
    wanted = path.read_text()
    if wanted == UNCHECKED != present:
        observer.stop_registers_nowait()
    elif wanted == CHECKED != present:
        _start(observer, secrets.token_hex(4))
    _looks[:] = [asyncio.get_running_loop().call_later(LOOK_EVERY_S, _look, observer, path, wanted)]


def _start_and_look(self: Observer, run_id: str) -> None:
    _start(self, run_id)
    _look(self, Path(os.environ[VARIABLE]), CHECKED)


async def _stop_both(self: Observer) -> None:
    while _looks:
        _looks.pop().cancel()
    await _stop(self)


if __name__ == "__main__":
    Observer.start_registers = _start_and_look  # type: ignore[method-assign]
    Observer.stop_registers = _stop_both  # type: ignore[method-assign]
    sys.exit(main())
