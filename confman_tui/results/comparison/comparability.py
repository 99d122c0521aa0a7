"""Decides whether runs are comparable, by finding differences that affect their figures."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from confman_tui.results.comparison.model import Side
from confman_tui.results.formatting import one_line
from confman_tui.results.store.manifest import Manifest
from confman_tui.results.watch_words import pace_words

_MOST_APART = 0.2
"""By which share the entries may differ: with more entries, each read takes longer."""
_SAME_LENGTH = 0.1
"""By which share the lengths may differ without a note."""
_SAME_MEMORY = 0.05
"""By which share the memory may differ: kernels report slightly different sizes for the same one."""
_PACKAGES = ("confman-tui", "locust", "gevent", "geventhttpclient", "python")
"""Packages whose versions may affect the figures."""

_Property = Callable[[Manifest], str | None]
"""Describes one property of a run in words; None: not known."""


def _bytes(count: int | None) -> str | None:
    return None if count is None else f"{count:,} bytes"


def _cluster(run: Manifest) -> str:
    if not run.cluster.demo:
        return f"a cluster of {run.cluster.system}"
    return f"the demo cluster{', fsync' if run.cluster.fsync else ''}"


def _rate(run: Manifest) -> str:
    return "none" if run.rate is None else f"{run.rate:g} requests/s"


def _version(package: str) -> _Property:
    return lambda run: run.versions.get(package)


_MUST_AGREE: dict[str, _Property] = {
    "scenario": lambda run: run.of_scenario or run.scenario or None,
    "workload": lambda run: run.workload or "built-in",
    "tier": lambda run: run.tier or None,
    "users": lambda run: None if run.users is None else f"{run.users:,}",
    "rate": _rate,
    "objective": lambda run: run.objective or "none",
    "payload": lambda run: _bytes(run.payload_bytes),
    "kind of payload": lambda run: run.payload_kind,
    "--protocol": lambda run: run.protocol,
    "--reads": lambda run: run.reads,
    "--writes": lambda run: run.writes,
    "--routing": lambda run: run.routing,
    "--keepalive": lambda run: None if run.keepalive_s is None else f"{run.keepalive_s:g} s",
    "--faults": lambda run: run.faults or "none",
    "watch": lambda run: pace_words(one.poll_s, one.alert_s, one.probe_s) if (one := run.watch) else None,
    "cluster": _cluster,
    "nodes": lambda run: f"{len(run.cluster.nodes)}" if run.cluster.nodes else None,
    "system": lambda run: run.cluster.system,
    "--consistency": lambda run: run.cluster.consistency if run.reads else None,
    "the nodes' version": lambda run: run.cluster.server_version or None,
    "machine's cores": lambda run: None if run.machine.cores is None else f"{run.machine.cores}",
    "machine's processor": lambda run: run.machine.model or None,
    "machine's kernel": lambda run: run.machine.kernel or None,
}
_WORTH_A_NOTE: dict[str, _Property] = {
    "warm-up": lambda run: f"{run.warmup_s:g} s",
    "workers": lambda run: f"{run.workers}",
    "--request-timeout": lambda run: None if run.request_timeout_s is None else f"{run.request_timeout_s:g} s",
    "--poll-timeout": lambda run: None if run.poll_timeout_s is None else f"{run.poll_timeout_s:g} s",
    **{name: _version(name) for name in _PACKAGES},
}


def differences(old: Sequence[Manifest], new: Sequence[Manifest], old_side: Side, new_side: Side) -> tuple[str, ...]:
    """The differences that make the runs not comparable, such as ``users: 10 against 50``; empty if they are
    comparable.

    A property that is unknown on one side (Confman does not report its version) counts as equal. The runs of one side
    must also agree among themselves.
    """
    reasons = _unlike(_MUST_AGREE, old, new)
    memory = _apart(_memory(old), _memory(new), _SAME_MEMORY)
    if memory is not None:
        reasons.append(f"machine's memory: {memory[0] / 2**30:.1f} against {memory[1] / 2**30:.1f} GiB")
    entries = _apart(old_side.entries_before, new_side.entries_before, _MOST_APART)
    if entries is not None:
        reasons.append(f"keys at start: {entries[0]:,.0f} against {entries[1]:,.0f}")
    return tuple(reasons)


def remarks(old: Sequence[Manifest], new: Sequence[Manifest]) -> list[str]:
    """Other differences, one sentence each. They may affect the figures, but may also be the subject of the
    comparison."""
    notes = [f"they differ in {reason}" for reason in _unlike(_WORTH_A_NOTE, old, new)]
    lengths = _apart(_length(old), _length(new), _SAME_LENGTH)
    if lengths is not None:
        notes.append(
            f"they differ in length: {lengths[0]:.1f} against {lengths[1]:.1f} s; a longer run has a greater maximum"
        )
    return notes


def _unlike(respects: dict[str, _Property], old: Sequence[Manifest], new: Sequence[Manifest]) -> list[str]:
    reasons = []
    for name, words_of in respects.items():
        before, after = ([*dict.fromkeys(filter(None, map(words_of, side)))] for side in (old, new))
        if before and after and len({*before, *after}) > 1:
            reasons.append(f"{name}: {_listed(before)} against {_listed(after)}")
        elif many := next((side for side in (before, after) if len(side) > 1), None):
            reasons.append(f"{name}: {_listed(many)}")
    return reasons


def _listed(values: Sequence[str]) -> str:
    return " and ".join(one_line(value, 200) for value in values)


def _memory(runs: Sequence[Manifest]) -> float | None:
    return _mean([run.machine.memory_bytes for run in runs])


def _length(runs: Sequence[Manifest]) -> float | None:
    return _mean([run.duration_s for run in runs if not run.objective])


def _mean(values: Sequence[float | None]) -> float | None:
    known = [value for value in values if value is not None]
    return sum(known) / len(known) if known else None


def _apart(old: float | None, new: float | None, most: float) -> tuple[float, float] | None:
    """Both values if they differ by more than this share; None if they don't, or if one is not known."""
    if old is None or new is None or max(old, new) <= min(old, new) * (1 + most):
        return None
    return old, new
