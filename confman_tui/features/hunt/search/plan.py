"""Turns the command line of ``confman-tui hunt``, or the dashboard's form, into its patterns and trials' settings.

A *pattern* is a named schedule of faults. Of the patterns for a cluster of this size,

- some are *left out*, because they can't work here: some need the relay that cuts links between the nodes, say;
- the others are *possible*. Random schedules are put together from their faults;
- those of the possible ones that ``--pattern`` asks for and ``--skip`` spares are *planned*: each gets a trial.

Every trial is an ordinary headless run, with a workload file and ``--faults`` of its own.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain
from pathlib import Path
from random import Random

from confman_tui.checks.reads.finding import read_promise
from confman_tui.core.clock import now
from confman_tui.core.errors import UsageError
from confman_tui.core.machine.unsynced import why_unsynced_data_is_unknown
from confman_tui.core.secret import hide_in_own_text
from confman_tui.features.hunt.model import SKIPPED, Hunt, LeftOut, TrialSetup
from confman_tui.features.hunt.search.setups import random_schedules, setup_of
from confman_tui.features.hunt.search.skipping import (
    refuse_skipped_choice,
    remaining_operations,
    skipped_fault_in,
    skipped_patterns,
)
from confman_tui.features.hunt.words import announcement_text
from confman_tui.settings import Rank, ResolvedSettings, Settings, resolve
from confman_tui.settings.command_table import BENCH, HUNT
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.patterns import RANDOM, SOURCES_OF_RANDOM, Pattern, patterns_for
from confman_tui.settings.faults.relay_advice import missing_relay_text
from confman_tui.settings.faults.schedule import FaultStep
from confman_tui.settings.options import BY_NAME
from confman_tui.settings.options.cluster import AUTO
from confman_tui.settings.options.hunt import BORROWED_FLAGS, DEFAULT_SEARCH_S, MIN_RECOVERY_S, TRIAL_FLAGS
from confman_tui.settings.resolution import Flags
from confman_tui.settings.setting import PROGRAM
from confman_tui.settings.workload import MIN_UNIQUE_VALUE_BYTES, OperationKind
from confman_tui.systems import CONFMAN, SYSTEMS, supports
from confman_tui.systems.interface import System
from confman_tui.systems.registry import reference

MIN_NODES = 3
_WEIGHTS = {
    OperationKind.GET: 4,
    OperationKind.LIST: 1,
    OperationKind.OVERWRITE: 2,
    OperationKind.DELETE: 2,
    OperationKind.CAS: 8,
    OperationKind.PUT: 8,
}
"""The weight of each operation in a trial's load, in the order in which shrinking removes them."""
_WORKLOAD_FIELDS = """\
name = "trial"
users = 24
think_time = ["30ms", "80ms"]
keys = 200
distribution = "zipfian"
list_size = 20
"""
"""Few keys get most requests and the others hardly any, so there are both conflicts and swaps that succeed."""
_OF_EVERY_TRIAL: Flags = {"headless": True, "as-trial": True}
_SHARE_LOSING_UNSYNCED = 0.3
_VALUE_BYTES = 64
_MIN_VALUE_BYTES = 8
"""The size of the shortest value with which a run can claim its keys (`workloads.data.claims`)."""


@dataclass(frozen=True, slots=True)
class HuntPlan:
    settings: Settings
    """The settings of the hunt as a whole."""
    hunt: Hunt
    """The hunt without trials."""
    patterns: tuple[Pattern, ...]
    """The named patterns that are possible on the cluster, whether or not they were chosen or skipped."""
    trial_flags: Flags
    """The flags that all trials share."""
    election_timeout_s: float
    made_at: float = field(default_factory=now)
    value_bytes: int = _VALUE_BYTES

    @property
    def has_random_trials(self) -> bool:
        skipped = self.hunt.skipped
        are_all_faults_skipped = all(skipped_fault_in([step], skipped) for step in self._random_faults)
        if RANDOM in skipped or are_all_faults_skipped:
            return False
        return not self.settings.pattern_names or RANDOM in self.settings.pattern_names

    @property
    def _random_faults(self) -> list[FaultStep]:
        """The steps from which random schedules are drawn."""
        possible = {pattern.name: pattern for pattern in self.patterns}
        steps: list[FaultStep] = []
        for name in SOURCES_OF_RANDOM:
            if name in possible:
                steps += possible[name].faults(self.election_timeout_s)
        return steps

    @property
    def search_s(self) -> float:
        """The time after which no random trial begins."""
        return self.settings.watch_s or DEFAULT_SEARCH_S  # ``watch_s`` is the value of --for

    @property
    def announcement(self) -> str:
        return announcement_text(self.hunt, self.settings.watch_s, DEFAULT_SEARCH_S if self.has_random_trials else None)

    def named_setups(self) -> dict[str, TrialSetup]:
        """Return the setup of each planned pattern, by its name."""
        setups = {}
        for pattern in self.patterns:
            if pattern.name in self.hunt.planned_patterns:
                faults = pattern.faults(self.election_timeout_s)
                setups[pattern.name] = setup_of(faults, self.hunt.operations, lose_unsynced=pattern.lose_unsynced)
        return setups

    def random_setups(self) -> Iterator[TrialSetup]:
        """Yield the same endless sequence for the same seed and cluster, without the setups with a skipped fault."""
        may_lose_unsynced = any(pattern.lose_unsynced for pattern in self.patterns)
        random = Random(self.hunt.seed)
        for faults in random_schedules(self.hunt.seed + 1, self._random_faults, self.election_timeout_s):
            has_kill = any(step.verb == "kill" for step in faults)
            # drawn for every schedule, so that skipping one does not change the later ones
            lose_unsynced = random.random() < _SHARE_LOSING_UNSYNCED and may_lose_unsynced and has_kill
            if not skipped_fault_in(faults, self.hunt.skipped):
                yield setup_of(faults, self.hunt.operations, lose_unsynced=lose_unsynced)

    def settings_of_trial(self, setup: TrialSetup, workload_file: Path) -> Settings:
        """Resolve a trial's flags. Neither variables nor the settings file add to them. Raises UsageError."""
        own: Flags = {"workload": str(workload_file), "faults": setup.faults, "lose-unsynced": setup.lose_unsynced}
        return resolve(BENCH, {**self.trial_flags, **own}, {}).settings


def workload_text(setup: TrialSetup, value_bytes: int = _VALUE_BYTES) -> str:
    """Return the content of a trial's workload file."""
    weights = "".join(f"{name} = {_WEIGHTS[OperationKind(name)]}\n" for name in setup.operations)
    return f'{_WORKLOAD_FIELDS}value_size = "{value_bytes}B"\nrouting = "{setup.routing}"\n\n[operations]\n{weights}'


def plan_hunt(resolved: ResolvedSettings) -> HuntPlan:
    """Choose the patterns, the operations and the flags of the trials. Raises UsageError."""
    settings = resolved.settings
    _refuse_unsuitable_settings(resolved)
    system = CONFMAN if settings.system == AUTO else SYSTEMS[reference(settings.system, dict(settings.system_options))]

    patterns = patterns_for(settings.demo_nodes, has_relay=FaultInjectionMethods.from_settings(settings).has_relay)
    left_out = list(_left_out_patterns(patterns, resolved))
    left_out_names = set(chain.from_iterable(group.patterns for group in left_out))
    possible = tuple(pattern for pattern in patterns if pattern.name not in left_out_names)

    wanted = settings.pattern_names
    skipped = tuple(dict.fromkeys(settings.skipped))
    _refuse_left_out_choice(wanted, left_out)
    refuse_skipped_choice(wanted, patterns, skipped)
    skipped_names = tuple(skipped_patterns(patterns, skipped))
    planned = [pattern.name for pattern in possible if pattern.name not in skipped_names]
    if wanted:
        planned = [name for name in planned if name in wanted]
    wants_only_named_patterns = wanted and RANDOM not in wanted

    hunt = Hunt(
        tested=hide_in_own_text(settings.local_cluster_text),
        seed=settings.seed or 0,
        started=now(),
        planned_patterns=tuple(planned),
        left_out=() if wants_only_named_patterns else tuple(_with_skipped(left_out, skipped_names)),
        operations=remaining_operations(_operations_of(system), skipped),
        skipped=skipped,
        keep_going=settings.keep_going,
        allowed_staleness=_allowed_staleness(settings, system),
        is_demo=settings.launch_spec is None,
    )
    flags = {**_given_trial_flags(resolved), **_OF_EVERY_TRIAL}
    flags |= {"wait": f"{max(settings.wait_s, MIN_RECOVERY_S):g}s", "demo-ports": "auto"}
    value_bytes = min(_VALUE_BYTES, system.facts.largest_value)
    if system.facts.largest_value < settings.payload_bytes:
        flags["payload"] = str(value_bytes)  # for the keys that are written before the load
    plan = HuntPlan(settings, hunt, possible, flags, _election_timeout_s(settings, system), value_bytes=value_bytes)
    if not (hunt.planned_patterns or plan.has_random_trials):
        raise UsageError("--skip leaves no pattern that can be tried on this cluster")
    return plan


def _refuse_left_out_choice(wanted: Sequence[str], left_out: Sequence[LeftOut]) -> None:
    for group in left_out:
        for name in wanted:
            if name in group.patterns:
                raise UsageError(f"--pattern {name} is one of those that are left out, since {group.why}")


def _election_timeout_s(settings: Settings, system: System) -> float:
    if settings.sets_raft_timing:
        return settings.demo_election_timeout_ms[1] / 1000
    return system.facts.longest_election_timeout_s


def _operations_of(system: System) -> list[str]:
    """Return the operations that can be checked on the system. Raises UsageError if its values are too small."""
    facts = system.facts
    if facts.largest_value < _MIN_VALUE_BYTES:
        raise UsageError(
            f"a hunt needs values of {_MIN_VALUE_BYTES} bytes to tell its writes apart; "
            f"{facts.title} takes {facts.largest_value}"
        )
    kinds = [kind for kind in _WEIGHTS if supports(system, kind)]
    if facts.largest_value < MIN_UNIQUE_VALUE_BYTES:
        kinds = [kind for kind in kinds if kind not in (OperationKind.OVERWRITE, OperationKind.CAS)]
    return [kind.value for kind in kinds]


def flags_of_form(texts: Mapping[str, str], dashboard_flags: Flags) -> Flags:
    """Return the flags of ``hunt`` for the form's fields, which are named as flags. An empty ``launch`` is the demo
    cluster. If the form names the same cluster as the dashboard, the flags that describe that cluster carry over."""
    typed = {name: text.strip() for name, text in texts.items() if text.strip()}
    launch = typed.get("launch", "")
    is_own_cluster = launch == dashboard_flags.get("launch", "") and bool(launch or dashboard_flags.get("demo"))
    kept = {"config", "output-dir", "label", "theme"}
    if is_own_cluster:
        kept |= BORROWED_FLAGS - {"wait", "seed", "for"}
    flags = {name: value for name, value in dashboard_flags.items() if name in kept} | typed
    return flags if launch else {**flags, "demo": True}


def _refuse_unsuitable_settings(resolved: ResolvedSettings) -> None:
    settings = resolved.settings
    if not settings.demo:  # --launch sets it too
        raise UsageError(f"{PROGRAM} {HUNT} breaks the clusters that it tests, so it needs --launch or --demo")
    if settings.demo_nodes < MIN_NODES:
        raise UsageError(f"a hunt needs at least {MIN_NODES} nodes, so that one can fail; set --demo-nodes")
    if resolved.origins["wait"].rank is Rank.FLAG and settings.wait_s < MIN_RECOVERY_S:
        raise UsageError(f"--wait: a hunt gives a cluster at least {MIN_RECOVERY_S:g} s to recover")


def _given_trial_flags(resolved: ResolvedSettings) -> Flags:
    """Return the trials' settings that the user has given in any source, as flags."""
    flags: dict[str, str | Sequence[str]] = {}
    for name in sorted(TRIAL_FLAGS):
        origin = resolved.origins[name]
        setting = BY_NAME[name]
        follows_from_launch = name in ("demo", "system") and resolved.settings.launch_spec is not None
        if origin.rank is not Rank.DEFAULT and origin.text is not None and not follows_from_launch:
            flags[name] = setting.split_values(origin.text) if setting.many else origin.text
    if resolved.settings.launch_spec is not None:
        flags.pop("demo-fsync", None)
    return flags


def _allowed_staleness(settings: Settings, system: System) -> str:
    """Return why stale reads are not a violation; empty if they are one."""
    if settings.check_reads == "off":
        return "reads were not checked (--check-reads off)"
    is_promised, promise = read_promise(system.facts, settings.consistency or "", demo=settings.launch_spec is None)
    if is_promised or settings.check_reads == "strict":
        return ""
    return promise


def _left_out_patterns(patterns: Sequence[Pattern], resolved: ResolvedSettings) -> Iterator[LeftOut]:
    """Yield the groups of patterns that can't be tried: those on links without the relay, and those that test fsync."""
    settings = resolved.settings
    if not FaultInjectionMethods.from_settings(settings).has_relay:
        on_links = tuple(pattern.name for pattern in patterns if _affects_links(pattern))
        yield LeftOut(on_links, f"they need {missing_relay_text(settings.system)}")

    testing_fsync = tuple(pattern.name for pattern in patterns if pattern.lose_unsynced)
    if resolved.origins["lose-unsynced"].rank is not Rank.DEFAULT and not settings.lose_unsynced:
        yield LeftOut(testing_fsync, "fsync is not tested with --lose-unsynced=no", is_by_request=True)
    elif why := why_unsynced_data_is_unknown():
        yield LeftOut(testing_fsync, f"fsync can't be tested: {why}")


def _affects_links(pattern: Pattern) -> bool:
    steps = pattern.faults(1.0)  # any election timeout will do
    return any(step.kind is not None and step.kind.affects_links for step in steps)


def _with_skipped(left_out: Sequence[LeftOut], skipped_names: tuple[str, ...]) -> Iterator[LeftOut]:
    """Yield the groups, with the skipped patterns in a group of their own: nobody needs a warning about those."""
    for group in left_out:
        names = tuple(name for name in group.patterns if name not in skipped_names)
        if names:
            yield LeftOut(names, group.why, group.is_by_request)
    if skipped_names:
        yield LeftOut(skipped_names, SKIPPED, is_by_request=True)
