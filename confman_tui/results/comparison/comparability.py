"""Lists the properties in which two runs can differ, and decides what each difference means for a comparison.

`_PROPERTIES` is that list. For each property, such as the number of users or the server's version, it has a function
that reads the value as text from a run's `Manifest`. A side of a comparison can have several runs, and so several
values of one property. A value that a run did not record differs from no other.
"""

from collections.abc import Callable, Sequence
from enum import Enum, auto
from functools import partial

from confman_tui.core.text.cell_width import one_line
from confman_tui.results.comparison.code_change import build_name, is_same_build, runtime_name
from confman_tui.results.comparison.model import Side
from confman_tui.results.comparison.node_settings import are_same_settings, differing_values
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import Comparison, ScenarioResult
from confman_tui.results.monitoring_text import polling_text
from confman_tui.settings.options.run_parameters import SAVED_PARAMETERS
from confman_tui.settings.setting import Saved

_KEY_COUNT_TOLERANCE = 0.2
"""The relative difference in key count up to which runs are comparable; more keys make reads slower."""
_DURATION_TOLERANCE = 0.1
_MEMORY_TOLERANCE = 0.05
"""Relative tolerance; kernels report slightly different sizes for the same memory."""
_PACKAGES = ("confman-tui", "locust", "gevent", "geventhttpclient", "python")
"""Packages whose versions may affect the results."""

_PropertyGetter = Callable[[Manifest], str | None]
"""Returns one property of a run as text; None if unknown."""


class DifferenceKind(Enum):
    """How a differing property affects a comparison."""

    LOAD = auto()
    """The load or the measurement differs, so the runs are compared only with ``--anyway``."""
    CLUSTER = auto()
    """The cluster under test differs. The difference is reported, and the runs are still compared."""
    BUILD = auto()
    """The build, server version or commit differs. It is treated like `CLUSTER`, but is no changed setting."""
    NODE_SETTING = auto()
    """One of the nodes' own settings differs. It is treated like `BUILD`."""
    MINOR = auto()
    """The difference may affect the results a little, so the comparison gets a note."""


def _on_off_text(value: bool | None) -> str | None:
    if value is None:
        return None
    return "on" if value else "off"


def _polling_of(run: Manifest) -> str | None:
    if not run.watch:
        return None
    return polling_text(run.watch.poll_s, run.watch.alert_s, run.watch.probe_s)


def _cluster_of(run: Manifest) -> str | None:
    """Name a local cluster by its kind, and the user's own by its nodes."""
    if run.cluster.demo:
        return "launched" if run.cluster.launch else "demo"
    return " ".join(sorted(run.cluster.nodes)) or None


def _election_timeout_of(run: Manifest) -> str | None:
    range_ms = run.cluster.election_timeout_ms
    return "{}-{} ms".format(*range_ms) if range_ms else None


def _version_getter(package: str) -> _PropertyGetter:
    return lambda run: run.versions.get(package)


def _parameter_text(field: str, saved: Saved, run: Manifest) -> str | None:
    value = getattr(run, field)
    return saved.if_unset if value is None else saved.template.format(value)


def _parameter_getters(*, minor: bool) -> dict[str, _PropertyGetter]:
    """Return a getter for each flag that is saved with a run and whose difference is ``minor``, or is not."""
    return {
        saved.label: partial(_parameter_text, field, saved)
        for field, saved in SAVED_PARAMETERS.items()
        if saved.label and saved.is_minor == minor
    }


_PROPERTIES: dict[DifferenceKind, dict[str, _PropertyGetter]] = {
    DifferenceKind.LOAD: {
        "scenario": lambda run: run.of_scenario or run.scenario or None,
        "workload": lambda run: run.workload or "built-in",
        "tier": lambda run: run.tier or None,
        **_parameter_getters(minor=False),
        # "unavailable" is another name of the threshold "downtime"
        "objective": lambda run: run.objective.replace("unavailable.", "downtime.") or "none",
        "--protocol": lambda run: run.protocol,
        "--faults": lambda run: run.faults or "none",
        "--lose-unsynced": lambda run: _on_off_text(run.cluster.lose_unsynced),
        "watch": _polling_of,
        "--consistency": lambda run: run.cluster.consistency if run.reads else None,
        "machine's cores": lambda run: None if run.machine.cores is None else f"{run.machine.cores}",
        "machine's processor": lambda run: run.machine.model or None,
        "machine's kernel": lambda run: run.machine.kernel or None,
    },
    DifferenceKind.CLUSTER: {
        "system": lambda run: run.cluster.system,
        "cluster": _cluster_of,
        "nodes": lambda run: f"{len(run.cluster.nodes)}" if run.cluster.nodes else None,
        "fsync": lambda run: _on_off_text(run.cluster.fsync),
        "election timeout": _election_timeout_of,
        "heartbeat": lambda run: f"{run.cluster.heartbeat_ms} ms" if run.cluster.heartbeat_ms else None,
        "round-trip time": lambda run: f"{run.cluster.rtt_ms} ms" if run.cluster.demo else None,
        "relay": lambda run: _on_off_text(run.cluster.relay) if run.cluster.demo else None,
    },
    DifferenceKind.BUILD: {
        "launch": lambda run: " ".join((run.cluster.launch, *run.cluster.launch_env)) or None,
        "file system": lambda run: run.cluster.file_system or None,
        "server version": lambda run: run.cluster.server_version or None,
        "build": build_name,
        "runtimeconfig.json": runtime_name,
        "commit": lambda run: run.git_commit[:10] or None,
    },
    DifferenceKind.MINOR: {
        "--host": lambda run: None if run.cluster.demo else run.cluster.entry or None,
        **_parameter_getters(minor=True),
        "workers": lambda run: f"{run.workers}",
        "--request-timeout": lambda run: None if run.request_timeout_s is None else f"{run.request_timeout_s:g} s",
        "--poll-timeout": lambda run: None if run.poll_timeout_s is None else f"{run.poll_timeout_s:g} s",
        **{name: _version_getter(name) for name in _PACKAGES},
    },
}


def setting_differences(old: Sequence[Manifest], new: Sequence[Manifest]) -> list[str]:
    """Return the settings that make the runs not comparable, such as ``users: 10 against 50``. A property that is
    unknown on one side counts as equal. The runs within one side must also have the same cluster settings."""
    reasons = _load_differences(old, new)
    for name, describe in _PROPERTIES[DifferenceKind.CLUSTER].items():
        if any(len(_distinct_values(describe, side)) > 1 for side in (old, new)):
            reasons += _difference_texts({name: describe}, old, new)
    return reasons


def key_count_differences(old: Side, new: Side) -> list[str]:
    if not differ_in_key_count(old, new):
        return []
    return [f"keys at start: {old.entries_before:,.0f} against {new.entries_before:,.0f}"]


def began_with_same_keys(runs: Sequence[Manifest]) -> bool:
    """Return whether all runs are of suites that began with the same number of keys. If their own key counts differ,
    then that is an effect of the change: slower writes leave fewer keys for the scenarios that follow."""
    counts = [run.suite_entries_before for run in runs if run.suite_entries_before is not None]
    if len(counts) < len(runs):
        return False
    return _pair_if_beyond_tolerance(min(counts), max(counts), _KEY_COUNT_TOLERANCE) is None


def differ_in_key_count(old: Side, new: Side) -> bool:
    return _pair_if_beyond_tolerance(old.entries_before, new.entries_before, _KEY_COUNT_TOLERANCE) is not None


def shown_comparison(result: ScenarioResult) -> Comparison | None:
    """Return the comparison with the previous run if the two are comparable."""
    comparison = result.comparison
    if comparison is None:
        return None
    is_comparable = comparison.comparable
    if is_comparable is None:  # not recorded, so only the key counts can tell
        is_comparable = differing_key_counts(result) is None
    return comparison if is_comparable else None


def differing_key_counts(result: ScenarioResult) -> tuple[float, float] | None:
    """Return the (earlier, own) keys at start if they differ so much that the run's change gets no verdict."""
    if result.comparison is None:
        return None
    return _pair_if_beyond_tolerance(result.comparison.entries_before, result.entries_before, _KEY_COUNT_TOLERANCE)


def cluster_differences(old: Sequence[Manifest], new: Sequence[Manifest]) -> tuple[str, ...]:
    texts = _difference_texts(_PROPERTIES[DifferenceKind.CLUSTER] | _PROPERTIES[DifferenceKind.BUILD], old, new)
    return (*texts, *(f"{name}: {before} against {after}" for name, before, after in differing_values(old, new)))


def ran_unchanged_nodes(old: Sequence[Manifest], new: Sequence[Manifest]) -> bool:
    """Return whether Confman's nodes ran the same build, and nothing else of them or the load is known to differ. The
    commit is only that of the working directory."""
    if not is_same_build(old, new) or any(run.cluster.system != "Confman" for run in (*old, *new)):
        return False
    differing = [name for kind, name, _, _ in differing_properties(old, new) if kind is not DifferenceKind.MINOR]
    return set(differing) <= {"commit"} and are_same_settings(old, new) is not False


def minor_differences(old: Sequence[Manifest], new: Sequence[Manifest]) -> list[str]:
    notes = [f"they differ in {reason}" for reason in _difference_texts(_PROPERTIES[DifferenceKind.MINOR], old, new)]
    lengths = _pair_if_beyond_tolerance(_mean_duration(old), _mean_duration(new), _DURATION_TOLERANCE)
    if lengths is not None:
        notes.append(
            f"they differ in length: {lengths[0]:.1f} against {lengths[1]:.1f} s; a longer run has a greater maximum"
        )
    return notes


def differing_properties(
    old: Sequence[Manifest], new: Sequence[Manifest]
) -> list[tuple[DifferenceKind, str, str, str]]:
    """Return (kind, name, old value, new value) of every property that differs, cluster properties first."""
    differing = []
    for kind in (DifferenceKind.CLUSTER, DifferenceKind.BUILD, DifferenceKind.LOAD, DifferenceKind.MINOR):
        for name, describe in _PROPERTIES[kind].items():
            if len(_distinct_values(describe, (*old, *new))) > 1:
                old_text = _join_values(_distinct_values(describe, old)) or "unknown"
                new_text = _join_values(_distinct_values(describe, new)) or "unknown"
                differing.append((kind, name, old_text, new_text))
    return differing + [(DifferenceKind.NODE_SETTING, *difference) for difference in differing_values(old, new)]


def same_settings(old: Manifest, new: Manifest) -> bool:
    """Return whether two runs differ in nothing but their server version, commit and initial number of keys."""
    return not (
        _load_differences([old], [new])
        or _difference_texts(_PROPERTIES[DifferenceKind.CLUSTER], [old], [new])
        or minor_differences([old], [new])
    )


def _load_differences(old: Sequence[Manifest], new: Sequence[Manifest]) -> list[str]:
    reasons = _difference_texts(_PROPERTIES[DifferenceKind.LOAD], old, new)
    old_memory = _mean([run.machine.memory_bytes for run in old])
    new_memory = _mean([run.machine.memory_bytes for run in new])
    memory = _pair_if_beyond_tolerance(old_memory, new_memory, _MEMORY_TOLERANCE)
    if memory is not None:
        reasons.append(f"machine's memory: {memory[0] / 2**30:.1f} against {memory[1] / 2**30:.1f} GiB")
    return reasons


def _difference_texts(
    getters: dict[str, _PropertyGetter], old: Sequence[Manifest], new: Sequence[Manifest]
) -> list[str]:
    """Return a text for each property that has more than one value, between the sides or within one."""
    texts = []
    for name, describe in getters.items():
        old_values = _distinct_values(describe, old)
        new_values = _distinct_values(describe, new)
        if len({*old_values, *new_values}) <= 1:
            continue
        if old_values and new_values:
            texts.append(f"{name}: {_join_values(old_values)} against {_join_values(new_values)}")
        else:
            texts.append(f"{name}: {_join_values(old_values or new_values)}")
    return texts


def _distinct_values(describe: _PropertyGetter, runs: Sequence[Manifest]) -> list[str]:
    values = [describe(run) for run in runs]
    return list(dict.fromkeys(value for value in values if value))


def _join_values(values: Sequence[str]) -> str:
    return " and ".join(one_line(value, 200) for value in values)


def _mean_duration(runs: Sequence[Manifest]) -> float | None:
    """Return the mean length of the runs that were given a duration. The length of a run with ``--count``, a capacity
    search or a drill is a result and no setting, so those are left out."""
    durations_s = []
    for run in runs:
        is_timed = run.count is None and not run.objective and not run.kind.has_rounds
        if is_timed:
            durations_s.append(run.duration_s - run.final_wait_s if run.duration_s else run.duration_s)
    return _mean(durations_s)


def _mean(values: Sequence[float | None]) -> float | None:
    known = [value for value in values if value is not None]
    return sum(known) / len(known) if known else None


def _pair_if_beyond_tolerance(old: float | None, new: float | None, tolerance: float) -> tuple[float, float] | None:
    """Return (old, new) if both are known, and the larger exceeds the smaller by more than this share."""
    if old is None or new is None or max(old, new) <= min(old, new) * (1 + tolerance):
        return None
    return old, new
