"""Scenarios that were started together, such as the default ones, and their results so far."""

from __future__ import annotations

from dataclasses import dataclass, replace

from confman_tui.results.model import ScenarioResult


@dataclass(frozen=True, slots=True)
class Batch:
    """Scenarios that were started together, and their results. Immutable, so a frozen view keeps its own."""

    names: tuple[str, ...] = ()
    results: tuple[ScenarioResult, ...] = ()
    finished: bool = False
    """Whether the session has become idle since the batch began."""

    def with_result(self, result: ScenarioResult) -> Batch:
        earlier = self.results[:-1] if len(result.repeats) > 1 else self.results
        return replace(self, results=(*earlier, result)) if len(self.names) > 1 else self

    def position(self, name: str) -> str:
        """Return the scenario's position as text, such as ``2 of 5``; empty for a scenario that runs alone."""
        together = len(self.names) > 1 and name in self.names
        return f"{self.names.index(name) + 1} of {len(self.names)}" if together else ""

    @property
    def ended_count(self) -> int:
        return len({result.catalogue_name for result in self.results})
