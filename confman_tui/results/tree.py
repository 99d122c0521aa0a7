"""A result is a tree. A leaf is one run. Repeats, each `ParentResult` and the command hold runs as their parts.
These functions walk the tree, and replace a leaf in it."""

from dataclasses import replace
from typing import cast

from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.statistics.repeats import repeated

AnyResult = ScenarioResult | ParentResult


def runs_in(result: AnyResult) -> list[ScenarioResult]:
    """Return the leaves, in order. Repeats that were not recorded one by one are one leaf."""
    return result.runs if isinstance(result, ParentResult) else list(result.parts) or [result]


def saved_id_of(result: AnyResult) -> str:
    """Return the ID of the saved run that shows the result; empty if it was not saved."""
    return result.saved_id if isinstance(result, ParentResult) else result.run_id


def with_run[Result: AnyResult](result: Result, run: ScenarioResult) -> Result:
    """Return the result with ``run`` in the place of the leaf that began at the same time, if it has one."""
    if all(leaf.outcome.started != run.outcome.started for leaf in runs_in(result)):
        return result
    changed: AnyResult
    if isinstance(result, ParentResult):
        changed = result.with_run(run)
    elif result.parts:
        repeats = repeated([with_run(part, run) for part in result.parts])
        changed = replace(repeats, files=result.files, comparison=result.comparison, caveat=result.caveat)
    else:
        changed = run
    return cast(Result, changed)


def ran_own_cluster(result: ScenarioResult) -> bool:
    """Return whether the nodes were those of ``--demo`` or ``--launch``."""
    return result.fsync is not None or any(node.disk_start_bytes is not None for node in result.node_resources)
