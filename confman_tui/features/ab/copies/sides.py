"""Makes the two sides of an experiment from the copies of two compared builds."""

import os
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from confman_tui.core.paths import config_file
from confman_tui.features.ab.command import checked
from confman_tui.features.ab.copies.build_copy import BuildCopy
from confman_tui.features.ab.copies.store import BuildCopies, CopyKey, key_of
from confman_tui.features.ab.plan import (
    SESSION_FLAGS,
    ExperimentPlan,
    Variant,
    estimated_sample_s,
    plan_experiment,
    settings_of_sides,
)
from confman_tui.results.comparison.model import RunComparison, Side
from confman_tui.settings import ResolvedSettings, resolve, themes
from confman_tui.settings.command_table import AB
from confman_tui.settings.options import BY_NAME
from confman_tui.settings.resolution import Flags

SCENARIOS = "write-stress-10u,read-10u"


@dataclass(frozen=True, slots=True)
class CopiedSides:
    old: BuildCopy
    new: BuildCopy
    dashboard_flags: Flags
    api_key: str
    """That of the user's cluster, whose keys the copies have."""

    @property
    def variants(self) -> tuple[Variant, Variant]:
        return _variant("old", self.old), _variant("new", self.new)

    def differing_values(self) -> list[tuple[str, str | None, str | None]]:
        """Return each number or boolean that differs: its name, and its old and new value, or None if not set."""
        names = sorted(self.old.values.keys() | self.new.values.keys())
        rows = [(name, self.old.values.get(name), self.new.values.get(name)) for name in names]
        return [(name, old, new) for name, old, new in rows if old != new]

    def plan(self, texts: Mapping[str, str]) -> ExperimentPlan:
        """``texts`` are those of the form, by the names of their flags. Raises UsageError."""
        flags = self._flags(texts)
        return checked(plan_experiment(self._resolved(flags), flags, os.environ, self.variants))

    def estimated_s(self, texts: Mapping[str, str]) -> float:
        """Return how long the experiment of `plan` takes, without reading the builds. Raises UsageError."""
        flags = self._flags(texts)
        resolved = self._resolved(flags)
        sides = settings_of_sides(resolved, flags, os.environ, self.variants)
        return 2 * resolved.settings.pairs * estimated_sample_s(sides)

    def _flags(self, texts: Mapping[str, str]) -> Flags:
        flags = {name: value for name, value in self.dashboard_flags.items() if name in SESSION_FLAGS}
        flags |= {name: text.strip() for name, text in texts.items() if text.strip()}
        flags["scenario"] = [texts.get("scenario", "").strip() or SCENARIOS]
        flags["demo-nodes"] = str(self.new.nodes)
        if self.api_key != BY_NAME["api-key"].default:
            flags["api-key"] = self.api_key
        return flags

    def _resolved(self, flags: Flags) -> ResolvedSettings:
        builds = (str(self.old.folder), str(self.new.folder))
        return resolve(AB, flags, os.environ, config_file(), themes.last_chosen_theme(), builds)


def _variant(age: str, copy: BuildCopy) -> Variant:
    variables = [f"{name.replace(':', '__')}={text}" for name, text in copy.values.items()]
    flags = {"launch": str(copy.folder), "launch-env": variables}
    return Variant(f"{age} build {copy.hash[:6]}", flags, inherits_settings=False, setting_names=copy.names_in_files)


def copies_of(comparisons: Sequence[RunComparison], copies: BuildCopies) -> tuple[BuildCopy, BuildCopy] | None:
    """Return the copies of the old and the new side; None unless there are both, and they differ."""
    old_key = _key_of_all(comparison.old for comparison in comparisons)
    new_key = _key_of_all(comparison.new for comparison in comparisons)
    if old_key is None or new_key is None or old_key == new_key:
        return None
    old = copies.use(old_key)
    new = copies.use(new_key)
    return None if old is None or new is None else (old, new)


def _key_of_all(sides: Iterable[Side]) -> CopyKey | None:
    keys = {key_of(run.build) for side in sides for run in side.manifests}
    return keys.pop() if len(keys) == 1 else None
