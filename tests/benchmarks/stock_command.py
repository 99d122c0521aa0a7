"""The stock ``locust`` command that the benchmarks compare this program with."""

from __future__ import annotations

import sys
from pathlib import Path

FOLDER = Path(__file__).resolve().parent


def stock_command(locustfile: str, user: str, users: int, seconds: float) -> list[str]:
    """Runs ``users`` of the class ``user`` in this folder's module ``locustfile``."""
    files = f"{FOLDER / locustfile}.py,{FOLDER / 'clock_file.py'}"
    return [
        *(sys.executable, "-m", "locust", "-f", files, "--headless", "--only-summary"),
        *("-u", str(users), "-r", str(users), "-t", f"{seconds:g}s", user),
    ]
