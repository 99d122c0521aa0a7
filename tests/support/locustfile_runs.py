"""Runs of a locustfile by the real engine and its workers, without a session."""

import os
import textwrap
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pytest

from confman_tui.features.locustfiles.source import load_locustfile
from confman_tui.load.engine import Engine
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.scenarios import Target
from confman_tui.settings.workload import Workload
from tests.support.load_runs import plan
from tests.support.locust_habits import HEAD
from tests.support.program import environment
from tests.support.waiting import DEADLINE_S, wait_for


@dataclass(frozen=True)
class EndedLocustfile:
    outcome: RunOutcome
    notices: list[str]
    output: str
    """What the file printed and logged."""

    @property
    def counts(self) -> dict[str, tuple[int, int]]:
        """The (requests, failures) by type and name."""
        return {name: (row.requests, row.failures) for name, row in self.outcome.named.items()}


def work_in(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Make it the working folder and the home, where Locust looks for its settings."""
    given = environment(folder)
    for name in set(os.environ) - set(given):
        monkeypatch.delenv(name)
    for name, value in given.items():
        monkeypatch.setenv(name, value)
    monkeypatch.chdir(folder)


def write_locustfile(source: str, folder: Path) -> Path:
    """Write ``own.py``, which has the helpers of `HEAD`."""
    path = folder / "own.py"
    path.write_text(HEAD + textwrap.dedent(source))
    return path


def locustfile_plan(source: str, **changes: Any) -> RunPlan:
    """Write the file into the working folder. Unless changed, one user in one worker runs until the file ends."""
    folder = Path.cwd()
    workload = replace(Workload.put_get(0.5), name="own", locustfile=str(write_locustfile(source, folder)))
    usual = plan(users=1, seconds=None, target=Target.ANY, workload=workload, csv_prefix=folder / "own")
    return replace(usual, **{"workers": 1, **changes})


@contextmanager
def engine_for(nodes: Sequence[str]) -> Iterator[Engine]:
    """A started engine that takes the first node for the leader."""
    prepare_locust()
    engine = Engine()
    engine.start()
    try:
        engine.set_targets(nodes[0], tuple(nodes), tuple(nodes))
        yield engine
    finally:
        assert engine.close(DEADLINE_S)


def run_locustfile(
    source: str,
    nodes: Sequence[str],
    *,
    arguments: Sequence[str] = (),
    until: Callable[[], object] | None = None,
    **changes: Any,
) -> EndedLocustfile:
    """Run the file to its end, or stop it once ``until`` holds. ``changes`` are those of `locustfile_plan`."""
    its_plan = locustfile_plan(source, **changes)
    notices: list[str] = []
    with engine_for(nodes) as engine:
        engine.on_trouble = notices.append
        load_locustfile(engine, its_plan, "", tuple(arguments)).result(DEADLINE_S)
        running = engine.run(its_plan, on_sample=lambda _: None)
        if until is not None:
            wait_for(lambda: running.done() or until(), "the moment to stop")
            engine.stop_run()
        outcome = running.result(DEADLINE_S)
    return EndedLocustfile(outcome, notices, Path("own_output.log").read_text())
