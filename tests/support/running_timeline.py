"""The timeline of a run that goes on, in the run's own folder."""

import csv
from pathlib import Path


def lines_of(results: Path, run: str) -> list[str]:
    """Its whole lines so far, of the latest run of that tier and scenario, such as ``small-write-10u``; none before it
    has begun."""
    found = sorted(results.glob(f"runs/*/{run}_timeline.csv.part"))
    return found[-1].read_text().split("\n")[:-1] if found else []


def seconds_of(results: Path, run: str) -> list[dict[str, str]]:
    """The rows of its whole seconds."""
    return list(csv.DictReader(lines_of(results, run)))
