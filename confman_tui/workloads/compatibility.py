"""Refuses a workload that a system can't run, or whose writes could not be verified."""

from confman_tui.core.errors import UsageError
from confman_tui.core.sizes import format_size
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.settings.scenarios import CATALOGUE, PRESETS
from confman_tui.settings.workload import (
    MAX_LISTED_VALUE_BYTES,
    MAX_SEEDED_BYTES,
    MIN_UNIQUE_VALUE_BYTES,
    OperationKind,
    Workload,
)
from confman_tui.systems import supports
from confman_tui.systems.cas import LimitsValues
from confman_tui.systems.interface import System
from confman_tui.systems.streams import STREAMS
from confman_tui.systems.streams.interface import Streams


def check_workload(
    name: str, workload: Workload, system: System, payload_bytes: int, payload_kind: PayloadKind
) -> None:
    """Raise UsageError, naming the operation or field, if the system can't run the workload. Sends nothing."""
    for kind in workload.mix:
        if not supports(system, kind):
            offered = ", ".join(other for other in OperationKind if supports(system, other))
            raise UsageError(
                f"{name} needs {kind}, but {system.facts.title}'s API has no such operation; it has {offered}"
            )
    if workload.watchers or workload.leases:
        streams_for(name, workload, system)
    if problem := _why_values_unsupported(workload, system, payload_bytes, payload_kind):
        raise UsageError(f"{name}: {problem}")


def streams_for(name: str, workload: Workload, system: System) -> Streams:
    """Return the system's API for the workload's watchers and leases, or raise UsageError if it has none."""
    if system.facts.name not in STREAMS:
        counts = {"watchers": workload.watchers, "leases": workload.leases}
        lacking, title = " and ".join(word for word, count in counts.items() if count), system.facts.title
        raise UsageError(f"{name} needs {lacking}, and {title}'s API has no such operation; it runs on etcd and Consul")
    return STREAMS[system.facts.name]


def unsupported_scenarios(system: System) -> tuple[str, ...]:
    """Return the names of the built-in scenarios and presets that need an operation which the system lacks."""
    has_streams = system.facts.name in STREAMS
    return tuple(
        one.name
        for one in (*CATALOGUE, *PRESETS)
        if not all(supports(system, kind) for kind in one.workload.mix)
        or ((one.workload.watchers or one.workload.leases) and not has_streams)
    )


def _why_values_unsupported(workload: Workload, system: System, payload_bytes: int, payload_kind: PayloadKind) -> str:
    sizes, facts = workload.size_weights(payload_bytes), system.facts
    # On etcd and Consul (`LimitsValues`) the limit is a server setting, so a trial write decides later.
    if workload.value_sizes and max(sizes) > facts.largest_value and not isinstance(system, LimitsValues):
        return (
            f"value_size {format_size(max(sizes))} is too large; {facts.title} takes {format_size(facts.largest_value)}"
        )
    if OperationKind.LIST in workload.mix and max(sizes) > MAX_LISTED_VALUE_BYTES:
        return f"list allows a value_size of at most {format_size(MAX_LISTED_VALUE_BYTES)}"
    for kind in (OperationKind.OVERWRITE, OperationKind.CAS):
        if kind in workload.mix and min(sizes) < MIN_UNIQUE_VALUE_BYTES:
            return f"{kind} needs a value_size of at least {MIN_UNIQUE_VALUE_BYTES} bytes to tell its writes apart"
    if OperationKind.OVERWRITE in workload.mix and payload_kind is PayloadKind.SAME:
        return "overwrite can't be verified with --payload-kind same; use random or json"
    if (total := workload.keys * workload.mean_value_bytes(payload_bytes)) > MAX_SEEDED_BYTES:
        return f"keys times value_size is {format_size(total)}; the limit is {format_size(MAX_SEEDED_BYTES)}"
    return ""
