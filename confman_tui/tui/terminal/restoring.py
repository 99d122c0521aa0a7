"""Puts the terminal back in order when the program must end without waiting for Textual."""

import contextlib
import os
import termios
from collections.abc import Callable

STDIN, STDOUT = 0, 1
_RESET_TERMINAL = b"\x1b[?1000l\x1b[?1002l\x1b[?1003l\x1b[?1006l\x1b[?1015l\x1b[?2004l\x1b[?25h\x1b[?1049l\x1b[0m"
"""xterm sequences: mouse and bracketed paste off, cursor on, main screen, default colours."""


def terminal_restorer() -> Callable[[], None]:
    """Return a function that restores the terminal's present state. It skips output that would block."""
    try:
        before = termios.tcgetattr(STDIN)
    except termios.error:
        return lambda: None

    def restore() -> None:
        with contextlib.suppress(OSError, termios.error):
            termios.tcsetattr(STDIN, termios.TCSANOW, before)
        with contextlib.suppress(OSError):
            # the shell shares this open file, so its flags must be restored
            os.set_blocking(STDOUT, False)
            try:
                os.write(STDOUT, _RESET_TERMINAL)
            finally:
                os.set_blocking(STDOUT, True)

    return restore
