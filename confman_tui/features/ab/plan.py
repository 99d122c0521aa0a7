"""Turns the command line of ``confman-tui ab``, or the dashboard's form, into the settings of its two sides.

Each sample of an experiment is an ordinary headless run, or a drill round. So each side gets the flags of such a
command, which are resolved like any command line: the *shared* flags, and those of the side's *variant*.

Example: in ``ab old.toml new.toml --users 10``, both sides share ``--users 10``. A's variant adds
``--launch old.toml``, and B's ``--launch new.toml``.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf
from pathlib import Path
from statistics import fmean
from typing import NamedTuple

import msgspec

from confman_tui.core.clock import now
from confman_tui.core.errors import UsageError
from confman_tui.core.secret import hide_in_own_text
from confman_tui.core.sizes import KB
from confman_tui.core.text.numbers import estimated_time
from confman_tui.core.text.secret_forms import shown_variable
from confman_tui.features.ab.fingerprint import SideIdentity, differences_between, fingerprints_of
from confman_tui.features.ab.model import SIDES, Difference, Experiment, MeasuredLoad, SideDifferenceKind, SideName
from confman_tui.features.ab.setting_names import closest_setting, names_in_build
from confman_tui.features.ab.words import differences_text, warmup_text
from confman_tui.observer.builds.files import FileDigests
from confman_tui.results.statistics.paired_test import MIN_PAIRS
from confman_tui.settings import ResolvedSettings, Settings, resolve
from confman_tui.settings.command_table import AB, BENCH, COMMANDS, DRILL
from confman_tui.settings.faults.kinds import ROLLING_RESTART
from confman_tui.settings.options import BY_NAME
from confman_tui.settings.options.experiment import CLUSTER_FLAGS, DEFAULT_SCENARIO, SAMPLE_FLAGS, VARIABLE_FLAGS
from confman_tui.settings.resolution import Flags
from confman_tui.settings.scenarios import DRILL_NAME, Routing, Scenario, Target, name_with_users
from confman_tui.settings.setting import ENV_PREFIX, PROGRAM
from confman_tui.settings.sources.origins import Rank
from confman_tui.systems import CONFMAN
from confman_tui.systems.launch import LaunchKind

DEMO_WARMUP_S = 2.0
_LAUNCH_FILE_WARMUP_S = 5.0
_BUILD_WARMUP_S = 60.0
"""For a Confman build that can't get the warm-up of new nodes. .NET compiles for up to 50 s under load."""
# Rough times for the first estimate; later estimates use the samples' own times.
_START_AND_STOP_S = 6.0
_VERIFY_S = 1.5
_DRILL_ROUND_S = 15.0
_REQUEST_S = 0.01
_WARMING_S = 40.0

SESSION_FLAGS = ("config", "output-dir", "label", "theme")
_CLUSTER_FLAGS = ("system", "etcd", "launch-env", "api-key", *CLUSTER_FLAGS)
_USAGE = f"{PROGRAM} {AB} takes two builds or launch files, or one of them or --demo with --vary NAME=V1,V2"


class Variant(NamedTuple):
    """What makes one side differ from the other."""

    title: str
    flags: Flags
    inherits_settings: bool = True
    """Whether its nodes get those of this program's variables that are settings of .NET."""
    setting_names: tuple[str, ...] = ()
    """The settings that its build is known to have, besides those in the build's own file."""


@dataclass(frozen=True, slots=True)
class ExperimentPlan:
    settings: Settings
    """The settings of the experiment as a whole."""
    sides: Mapping[SideName, ResolvedSettings]
    """The settings of each side's samples: those of a headless run, or of a drill."""
    experiment: Experiment
    """The experiment without samples."""
    identities: Mapping[SideName, SideIdentity]
    made_at: float = field(default_factory=now)

    @property
    def announcement(self) -> str:
        """The line that is shown first, with the estimated time."""
        experiment = self.experiment
        pairs = experiment.planned_pairs
        loads = ", ".join(load.name for load in experiment.loads)
        total = estimated_time(2 * pairs * self.estimated_sample_s)
        text = f"{pairs} pairs of {loads}, with {warmup_text(experiment)} on each new cluster: {total}"
        if pairs < MIN_PAIRS:
            text += f"; fewer than {MIN_PAIRS} pairs give numbers but no answer"
        if not experiment.differences:
            text += f"; {differences_text(experiment)}"
        return text

    @property
    def estimated_sample_s(self) -> float:
        return estimated_sample_s(self.sides)


def estimated_sample_s(sides: Mapping[SideName, ResolvedSettings]) -> float:
    settings = sides["A"].settings
    scenarios = _scenarios_of(settings)
    if scenarios:
        durations_s = [_estimated_load_s(settings, scenario) for scenario in scenarios]
    else:
        rounds = settings.demo_nodes if settings.fault == ROLLING_RESTART else 1
        durations_s = [rounds * _DRILL_ROUND_S]
    start_s = _START_AND_STOP_S + (0.0 if settings.warmup_given else _WARMING_S)
    warmup_s = max(side.settings.warmup_s for side in sides.values())
    return start_s + sum(warmup_s + seconds + _VERIFY_S for seconds in durations_s)


def plan_experiment(
    resolved: ResolvedSettings, flags: Flags, environ: Mapping[str, str], variants: Sequence[Variant] = ()
) -> ExperimentPlan:
    """Plan the experiment that ``resolved`` describes, which came from these flags and variables. ``variants`` replace
    the two that the command line names. Raises UsageError."""
    settings = resolved.settings
    variant_a, variant_b = variants or _variants(settings, flags)
    sides = settings_of_sides(resolved, flags, environ, (variant_a, variant_b))
    settings_a = sides["A"].settings
    settings_b = sides["B"].settings

    digests = FileDigests(settings.output_dir)
    identity_a = SideIdentity(settings_a, digests)
    identity_b = SideIdentity(settings_b, digests)
    differences = differences_between(identity_a, identity_b, _varied_flags(settings))
    names = [*variant_a.setting_names, *variant_b.setting_names]
    names += names_in_build(settings_a.launch_spec) + names_in_build(settings_b.launch_spec)
    differences = [_with_closest_setting(difference, names) for difference in differences]
    experiment = Experiment(
        a=hide_in_own_text(variant_a.title),
        b=hide_in_own_text(variant_b.title),
        fingerprints=tuple(fingerprints_of(identity_a, identity_b, differences)),
        differences=tuple(differences),
        same_spec=settings.vary is None and _launch_source(settings_a) == _launch_source(settings_b),
        loads=_measured_loads(settings_a, settings_b),
        fault=settings.fault if settings_a.traits.runs_fault_rounds else "",
        warmup_s=max(settings_a.warmup_s, settings_b.warmup_s),
        warms_new_nodes=not settings_a.warmup_given,
        planned_pairs=settings.pairs,
        fail_on_worse=settings.fail_on == "worse",
    )
    return ExperimentPlan(settings, sides, experiment, {"A": identity_a, "B": identity_b})


def settings_of_sides(
    resolved: ResolvedSettings, flags: Flags, environ: Mapping[str, str], variants: Sequence[Variant]
) -> dict[SideName, ResolvedSettings]:
    """Return the settings of each side's samples. Raises UsageError."""
    command = DRILL if "fault" in flags else BENCH
    shared_flags = _shared_flags(resolved, flags, command)
    varied_flags = _varied_flags(resolved.settings)
    sides = {}
    for name, variant in zip(SIDES, variants, strict=True):
        side = resolve(command, _merged(shared_flags, variant.flags), environ, resolved.config_file)
        spec = side.settings.launch_spec
        if spec is not None and not variant.inherits_settings:
            side = replace(side, settings=replace(side.settings, launch_spec=spec.without_inherited_settings()))
        sides[name] = side
    _refuse_without_effect([side.settings for side in sides.values()], varied_flags)
    return _for_samples(sides, flags, varied_flags)


def _varied_flags(settings: Settings) -> dict[str, tuple[str, str]]:
    """Return the two values of the flag that ``--vary`` names. It may also name a variable of the nodes."""
    if settings.vary and settings.vary.name in BY_NAME:
        return {settings.vary.name: settings.vary.values}
    return {}


def _with_closest_setting(difference: Difference, names: Sequence[str]) -> Difference:
    if difference.kind is not SideDifferenceKind.VARIABLE:
        return difference
    return msgspec.structs.replace(difference, setting=closest_setting(difference.name, names))


def _merged(shared: Flags, own: Flags) -> Flags:
    """Return a side's flags. Its own replace the shared ones, except that those of ``--launch-env`` are added."""
    merged = {**shared, **own}
    variables = _as_list(shared.get("launch-env")) + _as_list(own.get("launch-env"))
    if variables:
        merged["launch-env"] = variables
    return merged


def _for_samples(
    sides: Mapping[SideName, ResolvedSettings], flags: Flags, varied_flags: Collection[str]
) -> dict[SideName, ResolvedSettings]:
    """Make each side's settings those of a single sample, with the same warm-up and relay on both sides."""
    warms_new_nodes = _can_warm_new_nodes([side.settings for side in sides.values()])
    if "warmup" in flags or "warmup" in varied_flags:
        common_warmup_s = None
    else:
        common_warmup_s = max(_warmup_of(side.settings, warms_new_nodes) for side in sides.values())
    # For --demo-rtt, the nodes may have to talk through a relay that delays their messages. If only one side had that
    # relay, its own cost would count as an effect of the latency.
    both_need_relay = "demo-rtt" in varied_flags and any(side.settings.demo_relay for side in sides.values())

    adjusted = {}
    for name, side in sides.items():
        settings = replace(_for_one_sample(side.settings, common_warmup_s), warmup_given=not warms_new_nodes)
        if both_need_relay:
            settings = replace(settings, demo_relay=True)
        adjusted[name] = replace(side, settings=settings)
    return adjusted


def _launch_source(settings: Settings) -> Path | None:
    """Return the build or launch file; None for the demo cluster."""
    return settings.launch_spec.source if settings.launch_spec else None


def command_line_of_form(texts: Mapping[str, str], dashboard_flags: Flags) -> tuple[Flags, tuple[str, ...]]:
    """Return the flags and builds of ``ab`` for the form's ``A``, ``B`` and flags by name. Raises UsageError.

    The form either compares two builds, A and B, or varies a value on A alone. An empty A is the demo cluster.

    ``dashboard_flags`` are the flags with which the dashboard was started. Those of the session, such as
    ``--output-dir``, always carry over. Those that describe the dashboard's cluster carry over only if A is that
    cluster: after ``--launch new --demo-nodes 5``, A = ``new`` has five nodes, but A = ``old`` does not. So the API key
    of the user's own cluster never reaches the demo cluster. A varied flag does not carry over, since ``--vary`` sets
    it on both sides.
    """
    typed = {name: text.strip() for name, text in texts.items() if text.strip()}
    a = typed.pop("A", "")
    b = typed.pop("B", "")
    compares_builds = a and b and "vary" not in typed
    varies_on_a = not b and "vary" in typed
    if not (compares_builds or varies_on_a):
        raise UsageError("give either two builds or launch files as A and B, or a variable to vary on A")

    carried_over = set(SESSION_FLAGS)
    if _is_dashboards_cluster(a, dashboard_flags):
        carried_over.update(_CLUSTER_FLAGS)
    varied_name = typed.get("vary", "").partition("=")[0]
    carried_over.discard(varied_name)

    flags = {name: value for name, value in dashboard_flags.items() if name in carried_over} | typed
    if "scenario" in typed:
        flags["scenario"] = [typed["scenario"]]
    if not a:
        flags["demo"] = True
    builds = tuple(build for build in (a, b) if build)
    return flags, builds


def _is_dashboards_cluster(build: str, dashboard_flags: Flags) -> bool:
    """Return whether the dashboard was started with this build or, for an empty one, with ``--demo``."""
    if build != dashboard_flags.get("launch", ""):
        return False
    return bool(build or dashboard_flags.get("demo"))


def _shared_flags(resolved: ResolvedSettings, flags: Flags, command: str) -> Flags:
    """Return the flags that the samples of both sides get. Raises UsageError for one that doesn't fit ``command``."""
    if "context" in flags:
        raise UsageError(f"--context names a cluster of your own, but {AB} starts its clusters itself; leave it out")
    shared = {name: value for name, value in flags.items() if name in SAMPLE_FLAGS}

    names = list(shared)
    variation = resolved.settings.vary
    if variation and variation.name in VARIABLE_FLAGS:
        names.append(variation.name)
    for name in names:
        # only an experiment gives a drill a warm-up
        if command not in BY_NAME[name].commands and name != "warmup":
            raise UsageError(f"--{name} does not apply with --fault, which makes each sample one drill round")

    if COMMANDS[command].runs_fault_rounds:
        return shared
    if "max-unavailable" in shared:
        raise UsageError("--max-unavailable is for drill rounds: it needs --fault")
    if all(resolved.origins[name].rank is Rank.DEFAULT for name in ("scenario", "workload", "locustfile")):
        shared["scenario"] = [DEFAULT_SCENARIO]
    return {**shared, "headless": True, "read-only": False}


def _variants(settings: Settings, flags: Flags) -> list[Variant]:
    """Return the variant of A and that of B: two builds, or one build or the demo cluster with two varied values."""
    builds = settings.words  # the positional arguments
    variation = settings.vary
    is_demo = bool(flags.get("demo"))
    if is_demo:
        expected_builds = 0
    elif variation:
        expected_builds = 1
    else:
        expected_builds = 2
    if len(builds) != expected_builds:
        raise UsageError(_USAGE)

    if is_demo:
        clusters = [Variant("the demo cluster", {"demo-ports": "auto"})]
    else:
        clusters = [Variant(build, {"launch": build}) for build in builds]
    if variation is None:
        return [clusters[0], clusters[-1]]  # the demo cluster is compared with itself
    _refuse_unfit_variation(variation.name, flags, is_demo=is_demo)
    return [_with_value(clusters[0], variation.name, value) for value in variation.values]


def _refuse_unfit_variation(name: str, flags: Flags, *, is_demo: bool) -> None:
    """Raise UsageError unless ``--vary`` names a flag that can be varied, or a variable of launched nodes."""
    if name in flags:
        raise UsageError(f"--vary sets {name} on both sides, so leave --{name} out")
    if name in VARIABLE_FLAGS:
        return
    if name.replace("_", "-") in BY_NAME or name.startswith(ENV_PREFIX):
        raise UsageError(f"--vary: {name} is a setting that can't be varied; these can: {', '.join(VARIABLE_FLAGS)}")
    if is_demo:
        raise UsageError(
            f"--vary: variables need a build or a launch file; with --demo, vary one of {', '.join(VARIABLE_FLAGS)}"
        )


def _with_value(cluster: Variant, name: str, value: str) -> Variant:
    """Return the variant in which a flag, or a variable of the nodes, has this value."""
    if name in VARIABLE_FLAGS:
        return Variant(f"{cluster.title} with {name}={value}", {**cluster.flags, name: value})
    title = f"{cluster.title} with {name}={shown_variable(name, value)}"
    return Variant(title, {**cluster.flags, "launch-env": [f"{name}={value}"]})


def _refuse_without_effect(sides: list[Settings], varied_flags: Collection[str]) -> None:
    """Raise UsageError if a varied flag would change nothing in any load of either side."""
    loads = []
    routings = set()
    for side in sides:
        for load in _scenarios_of(side) or [side.drill_scenario]:
            loads.append(load)
            routings.add(side.routing or load.workload.routing or Routing.HEALTHY)
    built_in = [load for load in loads if not load.workload.locustfile]

    # for each flag, what it needs in order to have an effect, and whether that is there
    needs = {
        "reads": ("a load that reads", any(load.target is Target.ANY for load in loads)),
        "consistency": ("a scenario or workload that reads", any(load.write_share < 1 for load in built_in)),
        "writes": ("a load that writes", any(load.write_share for load in loads)),
        "payload-kind": ("a scenario or workload that writes", any(load.write_share for load in built_in)),
        "keepalive": ("--routing round-robin or pinned", routings != {Routing.HEALTHY}),
    }
    for name, (need, is_met) in needs.items():
        if name in varied_flags and not is_met:
            raise UsageError(f"--vary {name} would have no effect: it needs {need}")


def _as_list(value: object) -> list[str]:
    return list(value) if isinstance(value, list | tuple) else []


def _can_warm_new_nodes(sides: Sequence[Settings]) -> bool:
    """Return whether both sides get the warm-up of Confman's new nodes: they are two builds or two launch files of
    Confman, nobody has chosen another warm-up, and they are not drills."""
    kinds = set()
    for side in sides:
        spec = side.launch_spec
        if spec is None or spec.system != CONFMAN.facts.name or side.traits.runs_fault_rounds:
            return False
        if side.warmup_given or spec.warmup_s is not None:
            return False
        kinds.add(spec.kind)
    return len(kinds) == 1


def _warmup_of(side: Settings, warms_new_nodes: bool) -> float:
    """Return the seconds of warm-up before each load. A launch file has some in any case: it may start a store that
    only has Confman's API."""
    spec = side.launch_spec
    if spec is None:
        needed_s = DEMO_WARMUP_S
    elif spec.kind is LaunchKind.CONFMAN:
        needed_s = 0.0 if warms_new_nodes else _BUILD_WARMUP_S
    else:
        needed_s = _LAUNCH_FILE_WARMUP_S if spec.warmup_s is None else spec.warmup_s
    return max(side.warmup_s, needed_s)


def _for_one_sample(settings: Settings, warmup_s: float | None) -> Settings:
    """Drop what the settings file or the environment sets for other runs, such as repeats or a folder to keep.

    With several scenarios, ``fresh`` makes each of them start from the seeded data. Otherwise a faster build would
    write more in one scenario, and so begin the next with a fuller store.
    """
    return replace(
        settings,
        warmup_s=settings.warmup_s if warmup_s is None else warmup_s,
        fresh=len(settings.scenario_names) > 1,
        repeat=1,
        rounds=1,
        label=None,
        demo_data=None,
        no_cleanup=False,
        rate=None if settings.rate_steps else settings.rate,
        payload_bytes=KB if settings.payload_steps else settings.payload_bytes,
        payload_given=settings.payload_given and not settings.payload_steps,
        user_steps=(),
        rate_steps=(),
        payload_steps=(),
    )


def _estimated_load_s(settings: Settings, scenario: Scenario) -> float:
    if settings.count is None:
        return settings.duration_s or scenario.duration_s
    seconds_per_request = _REQUEST_S + fmean(scenario.wait_s)
    rate = settings.rate or scenario.rate or (settings.users or scenario.users) / seconds_per_request
    return min(settings.count / rate, settings.duration_s or inf)


def _scenarios_of(settings: Settings) -> list[Scenario]:
    """Return the scenarios that a sample runs; none for a drill."""
    if settings.traits.runs_fault_rounds:
        return []
    return [settings.scenario(name) for name in settings.scenario_names]


def _measured_loads(a: Settings, b: Settings) -> tuple[MeasuredLoad, ...]:
    """Name each load as a run of it is named, with its number of users if both sides have the same.

    A load's main metric is its throughput or, if the load itself sets the pace, its median latency.
    """
    if a.traits.runs_fault_rounds:
        return (MeasuredLoad(DRILL_NAME, "without_writes_s"),)
    scenarios = _scenarios_of(a)
    names_with_users = [name_with_users(scenario.name, a.users or scenario.users) for scenario in scenarios]
    has_rate = a.rate or b.rate
    loads = []
    for scenario, with_users in zip(scenarios, names_with_users, strict=True):
        is_ambiguous = names_with_users.count(with_users) > 1
        name = scenario.name if a.users != b.users or has_rate or is_ambiguous else with_users
        sets_pace = has_rate or scenario.rate or max(scenario.wait_s) > 0 or scenario.workload.locustfile
        loads.append(MeasuredLoad(name, "p50_us" if sets_pace else "rps"))
    return tuple(loads)
