"""The program as it is, but that a file says whether its screen draws beside a load.

For `drawing_cost`.
"""

import os
import sys
import time
from collections.abc import Callable
from pathlib import Path

from confman_tui.cli import main
from confman_tui.tui.app import ConfmanApp

VARIABLE = "DRAWING_COST_FILE"
"""Names the file. It holds `REST` or `DRAW`."""
REST, DRAW = "rest", "draw"
LOOK_EVERY_S = 0.1


def obeying(tick: Callable[[ConfmanApp], None], path: Path) -> Callable[[ConfmanApp], None]:
    """The screen's regular work, after a look at the file."""

    def obey(app: ConfmanApp) -> None:
        while path.read_text() == REST:
            time.sleep(LOOK_EVERY_S)
        tick(app)

    return obey


if __name__ == "__main__":
    ConfmanApp._tick = obeying(ConfmanApp._tick, Path(os.environ[VARIABLE]))  # type: ignore[method-assign,assignment]
    sys.exit(main())
