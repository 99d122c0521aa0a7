"""Parses and validates the thresholds in the settings, and selects the thresholds that apply to a run.

Write downtime can only be measured while something writes. That is either the workload or the *probe*, a small write
that this program sends beside the load every ``probe_s`` seconds (``--probe``; 0 is off, and None is automatic).
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from confman_tui.core.errors import UsageError
from confman_tui.results.thresholds.fixed_rate import applies_to_trials
from confman_tui.results.thresholds.grammar import Threshold, ThresholdError, parse
from confman_tui.results.thresholds.metrics import MetricFamily, RequestGroup, operation_kinds_of
from confman_tui.settings import Rank, ResolvedSettings, Settings
from confman_tui.settings.scenarios import DRILL_NAME, PRESETS, Scenario, builtin_names, name_with_users
from confman_tui.settings.workload import Workload

_SETTING = "threshold"
_NO_DATA_REASON_BY_SELECTION: dict[object, str] = {RequestGroup.WRITES: "only reads", RequestGroup.READS: "only writes"}
"""For error messages: what a scenario does instead, keyed by the group of requests that it never sends."""


def configured_thresholds(settings: Settings) -> tuple[Threshold, ...]:
    custom_names = [scenario.name for scenario in settings.custom_scenarios]
    return tuple(parse(text, *custom_names) for text in settings.thresholds)


def validate_thresholds(resolved: ResolvedSettings) -> None:
    """Raise UsageError if a threshold is invalid, or if its scenario can't produce the threshold's metric.

    A threshold from the command line is also refused if this command can't check it.
    """
    settings = resolved.settings
    origin = resolved.origins[_SETTING]
    source = {Rank.FLAG: f"--{_SETTING}", Rank.FILE: f"{origin.where}: {_SETTING}"}.get(origin.rank, origin.where)
    is_from_flag = origin.rank is Rank.FLAG
    try:
        configured = configured_thresholds(settings)
    except ThresholdError as error:
        raise UsageError(f"{source}: {error}") from None
    for threshold in configured:
        problem = _why_refused(threshold, settings, is_from_flag=is_from_flag)
        if problem:
            raise UsageError(f"{source}: {problem}")


def _why_refused(threshold: Threshold, settings: Settings, *, is_from_flag: bool) -> str:
    """Return why a well-formed threshold is refused; empty if it is not.

    A threshold that contradicts its own scenario, such as ``read-1u: write.p(99)<50ms``, is refused wherever it was
    set. Only ``watch``, which runs no scenario, does not look at that.

    Other thresholds are valid, but of no use to this command. The settings file and the environment serve all commands,
    so there they are no error. As a flag they are refused, since the user would take them as checked:

    - ``watch`` sends no load, so it can't check ``write.p(99)<50ms``.
    - A capacity search has no results for ``elections.serving.max<2s``. If its scenario only reads, it measures no
      downtime without a probe.
    - ``write-1u: write.p(99)<50ms`` is never checked in a headless run of ``read-1u``.
    """
    if settings.traits.only_monitors:
        if is_from_flag and not _can_check_without_load(threshold):
            return f"'{threshold}' can't be checked by watching; elections.count, .detect, .serving can"
        return ""

    planned = planned_scenarios(settings)
    if settings.traits.searches_rate and is_from_flag:
        searched = planned[0]
        if not applies_to_trials(threshold, settings.scenario(searched)):
            return f"a capacity search of {searched} has no results for '{threshold}'"
        if _lacks_writes_for(threshold, workload_of(settings, searched), settings.probe_s):
            return f"a capacity search of {searched} needs a --probe interval for '{threshold}'"

    scenario = threshold.scenario
    if scenario is None:
        return ""
    matching = [name for name in runnable_scenario_names(settings) if _is_run_name_of(scenario, name)]
    if not any(_produces_metric(threshold, workload_of(settings, name)) for name in matching):
        selection = threshold.definition.selection
        does = _NO_DATA_REASON_BY_SELECTION.get(selection, f"sends no {selection} request")
        return f"'{threshold}' can never be checked: {scenario} {does}, so {threshold.metric} has no results"
    if is_from_flag and set(matching).isdisjoint(planned):
        return f"'{threshold}' is for {scenario}, which does not run here; these do: {', '.join(planned)}"
    return ""


def thresholds_for_watch(settings: Settings) -> tuple[Threshold, ...]:
    """Return the thresholds that ``confman-tui watch`` can check, which are the election thresholds needing no load."""
    return tuple(filter(_can_check_without_load, configured_thresholds(settings)))


def _can_check_without_load(threshold: Threshold) -> bool:
    metric = threshold.definition
    needs_writes = metric.field in ("first_write_s", "recover90_s")
    return metric.family is MetricFamily.ELECTIONS and threshold.scenario is None and not needs_writes


def planned_scenarios(settings: Settings) -> tuple[str, ...]:
    """Return the names of the scenarios that will run; in the TUI, all scenarios, since the user may start any."""
    if settings.traits.fixed_scenarios:
        return settings.traits.fixed_scenarios
    if settings.has_planned_load:
        return settings.scenario_names
    return runnable_scenario_names(settings)


def thresholds_for_run(
    configured: Iterable[Threshold],
    scenario: str,
    users: int,
    workload: Workload,
    planned: Sequence[Workload],
    probe_s: float | None = None,
) -> tuple[Threshold, ...]:
    """Return the thresholds that apply to one run; ``planned`` are the workloads of all planned scenarios.

    A threshold that names no scenario is skipped if this workload does not produce its metric. If no planned scenario
    does, it is kept, so that each run reports that it lacks the data.

    A limit on write downtime is never skipped, only made optional. The probe starts to write when there is an incident,
    so even a run without writes may fail the limit.
    """
    own_names = {scenario}
    if scenario != DRILL_NAME:
        own_names.add(name_with_users(scenario, users))
    selected = []
    for threshold in configured:
        if threshold.scenario is not None:
            if threshold.scenario in own_names:
                selected.append(threshold)
        elif _lacks_writes_for(threshold, workload, probe_s):
            is_measured_elsewhere = any(not _lacks_writes_for(threshold, other, probe_s) for other in planned)
            selected.append(replace(threshold, is_optional=is_measured_elsewhere))
        elif _produces_metric(threshold, workload) or not any(_produces_metric(threshold, other) for other in planned):
            selected.append(threshold)
    return tuple(selected)


def thresholds_for_search(settings: Settings, scenario: Scenario) -> list[Threshold]:
    """Return the thresholds for a capacity search. Limits on downtime that the scenario can't measure are left out,
    since they would make each trial inconclusive."""
    configured = configured_thresholds(settings)
    return [limit for limit in configured if not _lacks_writes_for(limit, scenario.workload, settings.probe_s)]


def _lacks_writes_for(threshold: Threshold, workload: Workload, probe_s: float | None) -> bool:
    """Return whether the threshold is on write downtime, and neither the workload nor the probe writes all along."""
    if threshold.definition.family is not MetricFamily.WRITE_DOWNTIME:
        return False
    if not workload.records_writes:  # it gets a probe unless that is off
        return probe_s == 0
    return not (workload.write_share or probe_s)


def runnable_scenario_names(settings: Settings) -> tuple[str, ...]:
    """Return the names of all known scenarios, whether selected or not: built-in, preset, custom and the drill."""
    preset_and_custom = [scenario.name for scenario in (*PRESETS, *settings.custom_scenarios)]
    return (*builtin_names(), *preset_and_custom, DRILL_NAME)


def _is_run_name_of(run_name: str, scenario: str) -> bool:
    """Return whether ``run_name`` is the scenario's name, possibly with another user count."""
    users = run_name.rpartition("-")[2].removesuffix("u")
    return run_name == scenario or (users.isdecimal() and name_with_users(scenario, int(users)) == run_name)


def workload_of(settings: Settings, scenario: str) -> Workload:
    return (settings.drill_scenario if scenario == DRILL_NAME else settings.scenario(scenario)).workload


def _produces_metric(threshold: Threshold, workload: Workload) -> bool:
    if threshold.request:
        return bool(workload.locustfile)
    return not operation_kinds_of(threshold.definition.selection).isdisjoint(workload.mix)
