"""Turns the command line of ``confman-tui ab``, or the dashboard's form, into the settings of its two sides."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from math import inf
from statistics import fmean

from confman_tui.ab.build_files import FileDigests
from confman_tui.ab.fingerprint import SideIdentity, differences_between, fingerprints_of
from confman_tui.ab.model import SIDES, Experiment, MeasuredLoad, SideName
from confman_tui.ab.words import differences_text
from confman_tui.core.clock import now
from confman_tui.core.errors import UsageError
from confman_tui.core.secret import hide_in_own_text
from confman_tui.core.sizes import KB
from confman_tui.core.text.numbers import estimated_time
from confman_tui.core.text.secret_forms import shown_variable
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

DEMO_WARMUP_S = 2.0
_START_AND_STOP_S, _VERIFY_S, _DRILL_ROUND_S = 6.0, 1.5, 15.0
_REQUEST_S = 0.01
"""Rough times for the first estimate; later ones use the samples' own."""
_SESSION_FLAGS = ("config", "output-dir", "label", "theme")
_CLUSTER_FLAGS = ("system", "etcd", "launch-env", "api-key", *CLUSTER_FLAGS)
_USAGE = f"{PROGRAM} {AB} takes two builds or launch files, or one of them or --demo with --vary NAME=V1,V2"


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
        loads, pairs = ", ".join(one.name for one in experiment.loads), experiment.planned_pairs
        total = estimated_time(2 * pairs * self.estimated_sample_s)
        text = f"{pairs} pairs of {loads}, with {experiment.warmup_s:g} s of warm-up on each new cluster: {total}"
        text += f"; fewer than {MIN_PAIRS} pairs give numbers but no answer" if pairs < MIN_PAIRS else ""
        return f"{text}; {differences_text(experiment)}" if not experiment.differences else text

    @property
    def estimated_sample_s(self) -> float:
        settings = self.sides["A"].settings
        rounds = settings.demo_nodes if settings.fault == ROLLING_RESTART else 1
        loads = [_estimated_load_s(settings, one) for one in _scenarios_of(settings)] or [rounds * _DRILL_ROUND_S]
        return _START_AND_STOP_S + sum(self.experiment.warmup_s + seconds + _VERIFY_S for seconds in loads)


def plan_experiment(resolved: ResolvedSettings, flags: Flags, environ: Mapping[str, str]) -> ExperimentPlan:
    """Plan the experiment that ``resolved`` describes, which came from these flags and variables. Raises UsageError."""
    settings = resolved.settings
    command = DRILL if "fault" in flags else BENCH
    shared, variants = _shared_flags(resolved, flags, command), _variants(settings, flags)
    sides = {}
    for side, (_, own) in zip(SIDES, variants, strict=True):
        variables = [*_as_list(shared.get("launch-env")), *_as_list(own.get("launch-env"))]
        given = {**shared, **own, **({"launch-env": variables} if variables else {})}
        sides[side] = resolve(command, given, environ, resolved.config_file)
    varied = {settings.vary.name: settings.vary.values} if settings.vary and settings.vary.name in BY_NAME else {}
    _refuse_without_effect([side.settings for side in sides.values()], varied)
    warmup_s = None if "warmup" in (*flags, *varied) else max(map(_warmup_of, sides.values()))
    sides = {side: replace(one, settings=_for_one_sample(one.settings, warmup_s)) for side, one in sides.items()}
    if "demo-rtt" in varied and any(one.settings.demo_relay for one in sides.values()):
        # otherwise the relay's own cost would count as an effect of the latency
        sides = {side: replace(one, settings=replace(one.settings, demo_relay=True)) for side, one in sides.items()}
    first, second = (side.settings for side in sides.values())
    digests = FileDigests(settings.output_dir)
    a, b = SideIdentity(first, digests), SideIdentity(second, digests)
    differences = differences_between(a, b, varied)
    sources = {one.launch_spec and one.launch_spec.source for one in (first, second)}
    experiment = Experiment(
        a=hide_in_own_text(variants[0][0]),
        b=hide_in_own_text(variants[1][0]),
        fingerprints=tuple(fingerprints_of(a, b, differences)),
        differences=tuple(differences),
        same_spec=settings.vary is None and len(sources) == 1,
        loads=_measured_loads(first, second),
        fault=settings.fault if first.traits.runs_fault_rounds else "",
        warmup_s=max(first.warmup_s, second.warmup_s),
        planned_pairs=settings.pairs,
        fail_on_worse=settings.fail_on == "worse",
    )
    return ExperimentPlan(settings, sides, experiment, {"A": a, "B": b})


def command_line_of_form(texts: Mapping[str, str], dashboard_flags: Flags) -> tuple[Flags, tuple[str, ...]]:
    """Return the flags and builds of ``ab`` for the form's fields: ``A``, ``B`` and flags by name. An empty A is the
    demo cluster. The flags that describe the dashboard's own cluster carry over if A is that one. Raises UsageError."""
    typed = {name: text.strip() for name, text in texts.items() if text.strip()}
    a, b = typed.pop("A", ""), typed.pop("B", "")
    if (b and not a) or bool(b) == ("vary" in typed):
        raise UsageError("give either two builds or launch files as A and B, or a variable to vary on A")
    is_own_cluster = a == dashboard_flags.get("launch", "") and bool(a or dashboard_flags.get("demo"))
    kept = {*_SESSION_FLAGS, *(_CLUSTER_FLAGS if is_own_cluster else ())} - {typed.get("vary", "").partition("=")[0]}
    flags = {name: value for name, value in dashboard_flags.items() if name in kept} | typed
    if "scenario" in typed:
        flags["scenario"] = [typed["scenario"]]
    return flags if a else {**flags, "demo": True}, tuple(filter(None, (a, b)))


def _shared_flags(resolved: ResolvedSettings, flags: Flags, command: str) -> Flags:
    if "context" in flags:
        raise UsageError(f"--context names a cluster of your own, but {AB} starts its clusters itself; leave it out")
    shared = {name: value for name, value in flags.items() if name in SAMPLE_FLAGS}
    varied = [vary.name] if (vary := resolved.settings.vary) and vary.name in VARIABLE_FLAGS else []
    # only an experiment gives a drill a warm-up
    if unfit := [name for name in (*shared, *varied) if command not in BY_NAME[name].commands and name != "warmup"]:
        raise UsageError(f"--{unfit[0]} does not apply with --fault, which makes each sample one drill round")
    if COMMANDS[command].runs_fault_rounds:
        return shared
    if "max-unavailable" in shared:
        raise UsageError("--max-unavailable is for drill rounds: it needs --fault")
    if all(resolved.origins[name].rank is Rank.DEFAULT for name in ("scenario", "workload", "locustfile")):
        shared["scenario"] = [DEFAULT_SCENARIO]
    return {**shared, "headless": True, "read-only": False}


def _variants(settings: Settings, flags: Flags) -> list[tuple[str, Flags]]:
    """Return the title and the own flags of A and of B."""
    specs, variation, is_demo = settings.words, settings.vary, bool(flags.get("demo"))
    if len(specs) != (0 if is_demo else 1 if variation else 2):
        raise UsageError(_USAGE)
    demo: tuple[str, Flags] = ("the demo cluster", {"demo-ports": "auto"})
    bases: list[tuple[str, Flags]] = [(spec, {"launch": spec}) for spec in specs] or [demo]
    if variation is None:
        return [bases[0], bases[-1]]
    (title, base), name = bases[0], variation.name
    if name in flags:
        raise UsageError(f"--vary sets {name} on both sides, so leave --{name} out")
    if name not in VARIABLE_FLAGS and (name.replace("_", "-") in BY_NAME or name.startswith(ENV_PREFIX)):
        raise UsageError(f"--vary: {name} is a setting that can't be varied; these can: {', '.join(VARIABLE_FLAGS)}")
    if is_demo and name not in VARIABLE_FLAGS:
        raise UsageError(
            f"--vary: variables need a build or a launch file; with --demo, vary one of {', '.join(VARIABLE_FLAGS)}"
        )
    return [
        (
            f"{title} with {name}={value if name in VARIABLE_FLAGS else shown_variable(name, value)}",
            {**base, **({name: value} if name in VARIABLE_FLAGS else {"launch-env": [f"{name}={value}"]})},
        )
        for value in variation.values
    ]


def _refuse_without_effect(sides: list[Settings], varied: Mapping[str, object]) -> None:
    """Raise UsageError if a varied parameter would change nothing in any load of either side."""
    loads = [(side, load) for side in sides for load in _scenarios_of(side) or [side.drill_scenario]]
    built_in = [load for _, load in loads if not load.workload.locustfile]
    routings = {side.routing or load.workload.routing or Routing.HEALTHY for side, load in loads}
    needs = {
        "reads": ("a load that reads", any(load.target is Target.ANY for _, load in loads)),
        "consistency": ("a scenario or workload that reads", any(load.write_share < 1 for load in built_in)),
        "writes": ("a load that writes", any(load.write_share for _, load in loads)),
        "payload-kind": ("a scenario or workload that writes", any(load.write_share for load in built_in)),
        "keepalive": ("--routing round-robin or pinned", routings != {Routing.HEALTHY}),
    }
    for name in varied.keys() & needs.keys():
        if not needs[name][1]:
            raise UsageError(f"--vary {name} would have no effect: it needs {needs[name][0]}")


def _as_list(value: object) -> list[str]:
    return list(value) if isinstance(value, list | tuple) else []


def _warmup_of(side: ResolvedSettings) -> float:
    spec = side.settings.launch_spec
    return max(side.settings.warmup_s, DEMO_WARMUP_S if spec is None else spec.warmup_s)


def _for_one_sample(settings: Settings, warmup_s: float | None) -> Settings:
    """Drop what the settings file or the environment sets for other runs, such as repeats or a folder to keep. Each
    scenario starts from the seeded data, since a faster build would leave the next one a fuller store."""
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
    return [] if settings.traits.runs_fault_rounds else [settings.scenario(name) for name in settings.scenario_names]


def _measured_loads(a: Settings, b: Settings) -> tuple[MeasuredLoad, ...]:
    """Name each load as a run of it is named, with its number of users if both sides have the same."""
    if a.traits.runs_fault_rounds:
        return (MeasuredLoad(DRILL_NAME, "without_writes_s"),)
    scenarios, loads = _scenarios_of(a), []
    names = [name_with_users(one.name, a.users or one.users) for one in scenarios]
    for name, one in zip(names, scenarios, strict=True):
        is_paced = a.rate or b.rate or one.rate or max(one.wait_s) > 0 or one.workload.locustfile
        keeps_name = a.users != b.users or a.rate or b.rate or names.count(name) > 1
        loads.append(MeasuredLoad(one.name if keeps_name else name, "p50_us" if is_paced else "rps"))
    return tuple(loads)
