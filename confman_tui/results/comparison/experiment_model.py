"""An experiment of ``confman-tui ab``: the samples from which everything else follows."""

from __future__ import annotations

from typing import Literal

import msgspec

from confman_tui.core.errors import ExitReason

FORMAT_VERSION = 1
"""To be raised when a field changes its meaning; added fields don't count."""

SideName = Literal["A", "B"]
SIDES: tuple[SideName, SideName] = ("A", "B")


class MeasuredLoad(msgspec.Struct, frozen=True):
    """A scenario, or the drill, that each sample runs."""

    name: str
    main_metric: str
    """The metric that shows a change best: throughput, or the median latency if the load sets the pace."""


class Measurement(msgspec.Struct, frozen=True):
    """What one load measured on one cluster."""

    load: str
    run_id: str
    values: dict[str, float]
    """The known metrics by name; empty if the run was cut short or is invalid."""


class ExperimentSample(msgspec.Struct, frozen=True, kw_only=True):
    """One new cluster's measurements. ``started`` is in epoch seconds."""

    pair: int
    side: SideName
    started: float
    measurements: tuple[Measurement, ...] = ()
    reasons: tuple[ExitReason, ...] = ()
    """Its failures and warnings."""
    finished: bool = True
    """False if the experiment ended during this sample, which then belongs to no pair."""

    def values_of(self, load: str) -> dict[str, float]:
        return next((one.values for one in self.measurements if one.load == load), {})


class Experiment(msgspec.Struct, frozen=True, kw_only=True):
    format_version: int = FORMAT_VERSION
    run_id: str = ""
    a: str
    b: str
    """What the two sides are: a SPEC, or the value of ``--vary``."""
    loads: tuple[MeasuredLoad, ...]
    fault: str = ""
    """The fault of the drill round in each sample; empty for scenarios."""
    warmup_s: float
    planned_pairs: int
    fail_on_worse: bool = False
    samples: tuple[ExperimentSample, ...] = ()
    """In the order in which they ran."""
    troubles: tuple[ExitReason, ...] = ()
    """Why the experiment ended early or could not be saved."""

    @property
    def pairs(self) -> list[tuple[ExperimentSample, ExperimentSample]]:
        """The (A, B) samples of each finished pair."""
        a, b = ({one.pair: one for one in self.samples if one.finished and one.side == side} for side in SIDES)
        return [(a[number], b[number]) for number in a if number in b]

    def title_of(self, side: SideName) -> str:
        return self.a if side == "A" else self.b

    def until_pair(self, number: int) -> Experiment:
        """Return the experiment as it was after this many pairs."""
        return msgspec.structs.replace(self, samples=tuple(one for one in self.samples if one.pair <= number))
