"""Finds the earlier suite that a suite is compared with. All scenarios get the same one, since each suite may have
measured another build."""

import contextlib
from collections.abc import Collection, Iterable
from pathlib import Path

from confman_tui.core.errors import ResultsError
from confman_tui.results.comparison.comparability import began_with_same_keys, same_settings
from confman_tui.results.comparison.disturbances import ran_as_planned
from confman_tui.results.comparison.failed_baselines import why_failed
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import ScenarioResult
from confman_tui.results.suites import Suite, suites_among
from confman_tui.storage.previous_run import compared_with, manifest_of, usable_result
from confman_tui.storage.runs.run_store import RunStore

MAX_SUITES_TRIED = 20
"""Of how many suites with the same settings the results are read."""


class PreviousSuite:
    """Compares each result of a running suite with that of `last_comparable_suite`, which its first result chooses."""

    def __init__(self, output_dir: Path, scenarios: Collection[str]) -> None:
        """List the saved suites, which takes a second for some thousand runs."""
        self._store = RunStore(output_dir)
        self._scenarios = scenarios
        self._candidates: list[Suite] = []
        self._chosen: Suite | None = None
        self._skipped_failed = False
        self._saved: dict[str, Manifest] = {}
        with contextlib.suppress(ResultsError):
            self._saved = {run.id: run for run in self._store.runs()}
            self._candidates = suites_among(self._saved.values())

    def with_comparison(self, result: ScenarioResult) -> ScenarioResult:
        manifest = manifest_of(result, self._store.folder)
        if manifest is None:
            return result
        self._saved[manifest.id] = manifest
        if self._candidates:
            self._chosen = last_comparable_suite(self._store, self._candidates, manifest, self._scenarios)
            if self._chosen is not None:
                later = [suite for suite in self._candidates if self._chosen.started < suite.started < manifest.started]
                self._skipped_failed = any(why_failed(suite.runs) for suite in later if _began_like(suite, manifest))
            self._candidates = []
        before = None if self._chosen is None else _usable_result(self._store, self._chosen, result.catalogue_name)
        if before is None or not ran_as_planned(result):
            return result
        return compared_with(before, (manifest, result), self._saved.values(), skipped_failed=self._skipped_failed)


def last_comparable_suite(
    store: RunStore, suites: Iterable[Suite], first_run: Manifest, scenarios: Collection[str]
) -> Suite | None:
    """Of the ``suites``, newest first, return the latest that began before ``first_run`` and as it did: with the same
    scenario, settings and seeded data. It must have a result of one of the ``scenarios``. A suite that failed is taken
    only if there is no other."""
    alike = [suite for suite in suites if suite.started < first_run.started and _began_like(suite, first_run)]
    alike.sort(key=lambda suite: bool(why_failed(suite.runs)))
    for suite in alike[:MAX_SUITES_TRIED]:
        if any(_usable_result(store, suite, scenario) is not None for scenario in scenarios):
            return suite
    return None


def _began_like(suite: Suite, first_run: Manifest) -> bool:
    own_first = suite.runs[0]
    return began_with_same_keys([own_first, first_run]) and same_settings(own_first, first_run)


def _usable_result(store: RunStore, suite: Suite, scenario: str) -> tuple[Manifest, ScenarioResult] | None:
    return usable_result(store, [run for run in suite.runs if run.of_scenario == scenario])
