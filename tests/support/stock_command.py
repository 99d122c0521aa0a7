"""The stock ``locust`` command that the benchmarks compare this program with."""

import sys
from pathlib import Path

CLOCK_FILE = Path(__file__).resolve().with_name("clock_file.py")


def stock_command(locustfile: Path, user: str, users: int, seconds: float) -> list[str]:
    """Runs ``users`` of the class ``user``."""
    return [
        *(sys.executable, "-m", "locust", "-f", f"{locustfile},{CLOCK_FILE}", "--headless", "--only-summary"),
        *("-u", str(users), "-r", str(users), "-t", f"{seconds:g}s", user),
    ]
