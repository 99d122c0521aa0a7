"""Parses and validates fault schedules (``--faults``): which faults happen to which nodes and when.

Semicolons separate the steps. Each names a fault, a node, the time after the run's first request and a duration: ``kill
leader @10s for 8s``, ``pause majority @40s for 3s``, ``slow follower by 200ms @5s for 10s``, ``lose 20% to node:2
@5s``, ``partition leader from follower @5s``, ``kill all @45s for 2s``, ``revive all @55s``.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

from confman_tui.core.quorum import quorum_of
from confman_tui.core.text.encoding import decode_text
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import (
    ALL_FAULTS,
    POWER_CUT,
    POWER_CUT_IS_LOCAL_TEXT,
    FaultKind,
)
from confman_tui.settings.values import parse_file_path, quote_input, seconds

REVIVE = "revive"
LEADER, FOLLOWER, MAJORITY, ALL = "leader", "follower", "majority", "all"
NODE_TARGET_PREFIX = "node:"
EXAMPLE_SCHEDULE = "kill leader @10s for 8s"
MAX_STEPS = 1000
MAX_DELAY_S = 10.0
"""The longest delay that a ``slow`` fault may add to a node's messages."""
_MAX_FILE_BYTES = 256 * 1024
_VERBS = (*(kind.value for kind in ALL_FAULTS), REVIVE)
_TIME = r"[0-9.]+ ?(?:ms|s|m|h)?"
_STEP_PATTERN = re.compile(
    rf"(?ai)(?P<verb>[a-z]+)(?: +(?P<share>[0-9.]+) ?% +to)? +(?P<target>[a-z]+(?::[0-9]+)?)"
    r"(?: +from +(?P<peer>[a-z]+(?::[0-9]+)?))?"
    rf"(?: +by +(?P<delay>{_TIME}))? *@ ?(?P<at>{_TIME})(?: +for +(?P<length>{_TIME}))?"
)
_RANDOM_PATTERN = re.compile(r"(?ai)random: ?([0-9]{1,9})((?: ?\+ ?[a-z-]+)*)")
_LINKS = "links"
_parse_start_time = seconds(0.0, 86_400.0, "0 to 24 h", allow_zero=True)
_parse_duration = seconds(0.0, 86_400.0, "more than 0 and at most 24 h")
_parse_delay = seconds(0.0, MAX_DELAY_S, f"more than 0 and at most {MAX_DELAY_S:g} s")


@dataclass(frozen=True, slots=True)
class FaultStep:
    verb: str
    """What the step does: the name of a fault, such as ``kill``, or ``revive``, which undoes faults."""
    target: str
    """`LEADER`, `FOLLOWER`, `MAJORITY`, ``node:2`` (from 1 on, in the order of the nodes), or `ALL`."""
    at_s: float
    """Seconds from the run's first request."""
    for_s: float | None = None
    """Seconds until the fault is undone; None: until another step undoes it, or to the run's end."""
    amount: float | None = None
    """Seconds that messages are late (``slow``), or the share of them that is lost (``lose``)."""
    peer: str = ""
    """The other end of a partition, in the form of `target`."""

    @property
    def kind(self) -> FaultKind | None:
        """The kind of fault; None for a ``revive`` step."""
        return None if self.verb == REVIVE else FaultKind(self.verb)

    @property
    def removes_node(self) -> bool:
        return self.kind is not None and self.kind.removes_node

    @property
    def ends_s(self) -> float:
        """When the step is over, its undoing included, in seconds from the run's first request."""
        return self.at_s + (self.for_s or 0.0)

    @property
    def node_number(self) -> int | None:
        return int(self.target.removeprefix(NODE_TARGET_PREFIX)) if self.target.startswith(NODE_TARGET_PREFIX) else None

    @property
    def both_directions(self) -> tuple[FaultStep, ...]:
        """The step and, for a partition, the same step with its peer as the target."""
        return (self, replace(self, target=self.peer, peer=self.target)) if self.peer else (self,)

    def __str__(self) -> str:
        what = f"{self.verb} {self.target}" + (f" from {self.peer}" if self.peer else "")
        if self.amount is not None:
            slow = self.verb == FaultKind.SLOW
            what = (
                f"{what} by {_format_time(self.amount)}"
                if slow
                else f"{self.verb} {_format_percent(self.amount)} to {self.target}"
            )
        return f"{what} @{_format_time(self.at_s)}" + (
            f" for {_format_time(self.for_s)}" if self.for_s is not None else ""
        )


@dataclass(frozen=True, slots=True)
class RandomFaults:
    """A request for random faults (``random:6``), which `random_schedule` fulfils once the run's length is known."""

    count: int
    links: bool = False
    """Whether link faults are asked for."""
    power_cut: bool = False

    def __str__(self) -> str:
        return f"random:{self.count}" + f"+{_LINKS}" * self.links + f"+{POWER_CUT}" * self.power_cut


Schedule = tuple[FaultStep, ...]


class ScheduleError(ValueError):
    """An invalid schedule. The text names the wrong step, and is a sentence without a full stop."""


def parse(text: str) -> Schedule | RandomFaults:
    """Parse a schedule and sort its steps by time. Raises ScheduleError."""
    if match := _RANDOM_PATTERN.fullmatch(text.strip()):
        if not 1 <= int(match[1]) <= MAX_STEPS:
            raise ScheduleError(f"{quote_input(text.strip())} must ask for 1 to {MAX_STEPS} faults")
        extras = set(re.findall(r"[a-z-]+", match[2].lower()))
        if not extras <= {_LINKS, POWER_CUT} or len(extras) > int(match[1]):
            raise ScheduleError(
                f"{quote_input(text.strip())} may add +{_LINKS} and +{POWER_CUT}, with a fault for each"
            )
        return RandomFaults(int(match[1]), _LINKS in extras, POWER_CUT in extras)
    steps = [_parse_step(part) for part in _split_steps(text)]
    if not steps:
        raise ScheduleError(f"it has no steps; a step looks like {EXAMPLE_SCHEDULE}")
    if len(steps) > MAX_STEPS:
        raise ScheduleError(f"it has {len(steps)} steps, and {MAX_STEPS} is the limit")
    return tuple(sorted(steps, key=lambda step: step.at_s))


def has_link_faults(faults: Schedule | RandomFaults) -> bool:
    """Return whether the faults need the relay, on a cluster that has link faults only through it."""
    if isinstance(faults, RandomFaults):
        return faults.links
    return any(step.kind is not None and step.kind.affects_links for step in faults)


def format_schedule(schedule: Schedule) -> str:
    return "; ".join(map(str, schedule))


def parse_faults_option(text: str) -> str:
    """Read ``--faults``, a schedule or ``@FILE``, and return its normalised text. Raises ValueError."""
    text = text.strip()
    if text.startswith("@"):
        path = parse_file_path(text[1:])
        try:
            with path.open("rb") as stream:
                data = stream.read(_MAX_FILE_BYTES + 1)
        except OSError as error:
            raise ValueError(f"{quote_input(str(path))} can't be read: {error.strerror}") from None
        if len(data) > _MAX_FILE_BYTES:
            raise ValueError(f"{quote_input(str(path))} is larger than any schedule")
        try:
            text = decode_text(data)
        except ValueError as error:
            raise ValueError(f"{quote_input(str(path))} {error}") from None
    schedule = parse(text)
    return str(schedule) if isinstance(schedule, RandomFaults) else format_schedule(schedule)


def _split_steps(text: str) -> Iterator[str]:
    for line in text.splitlines():
        for part in line.split("#", 1)[0].split(";"):
            if part.strip():
                yield " ".join(part.split())


def _check_targets(verb: str, target: str, peer: str) -> None:
    if (verb == FaultKind.PARTITION) != bool(peer) or (peer == target != FOLLOWER):
        raise ValueError(
            "partition takes two different nodes, and no other fault does, such as partition leader from follower @5s"
        )
    targets: tuple[str, ...] = (
        (ALL,) if verb == REVIVE else (LEADER, FOLLOWER) if peer else (LEADER, FOLLOWER, MAJORITY)
    )
    if verb != REVIVE and FaultKind(verb).traits.signal:
        targets += (ALL,)
    for end in (target, peer or target):
        if end not in targets and not re.fullmatch(rf"(?a){NODE_TARGET_PREFIX}[1-9][0-9]{{0,2}}", end):
            raise ValueError(f"{verb} takes {', '.join(targets)} or {NODE_TARGET_PREFIX}N, N from 1 on")


def _parse_amount(verb: str, delay: str | None, share: str | None) -> float | None:
    if delay and verb != FaultKind.SLOW:
        raise ValueError("only slow takes a time with by, such as slow follower by 200ms @5s")
    if share and verb != FaultKind.LOSE:
        raise ValueError("only lose takes a share, such as lose 20% to leader @5s")
    if verb in (FaultKind.SLOW, FaultKind.LOSE) and not (delay or share):
        how = "lose 20% to leader @5s" if verb == FaultKind.LOSE else "slow follower by 200ms @5s"
        raise ValueError(f"{verb} needs an amount, such as {how}")
    amount = _parse_delay(delay) if delay else _parse_share(share) if share else None
    return amount and round(amount, 9)


def _parse_step(text: str) -> FaultStep:
    match = _STEP_PATTERN.fullmatch(text)
    if match is None:
        raise ScheduleError(f"{quote_input(text)} is not a step; a step looks like {EXAMPLE_SCHEDULE}")
    verb, target, peer = match["verb"].lower(), match["target"].lower(), (match["peer"] or "").lower()
    try:
        if verb not in _VERBS:
            raise ValueError(f"the faults are {', '.join(_VERBS)}")
        _check_targets(verb, target, peer)
        amount = _parse_amount(verb, match["delay"], match["share"])
        if verb == REVIVE and match["length"]:
            raise ValueError("revive takes no duration (for)")
        length = round(_parse_duration(match["length"]), 9) if match["length"] else None
        return FaultStep(verb, target, round(_parse_start_time(match["at"]), 9), length, amount, peer)
    except ValueError as error:
        raise ScheduleError(f"{quote_input(text)}: {error}") from None


def _parse_share(text: str) -> float:
    """Convert a percentage such as ``20`` to a fraction."""
    percent = float(text) if re.fullmatch(r"(?a)[0-9]{1,3}(\.[0-9]{1,3})?", text) else 0.0
    if not 0 < percent <= 100:
        raise ValueError(f"{quote_input(text + '%')} must be a share of more than 0% and at most 100%")
    return round(percent / 100, 5)


def _format_time(secs: float) -> str:
    ms = round(secs * 1000, 6)
    return f"{ms:.6f}".rstrip("0").rstrip(".") + "ms" if 0 < secs < 1 else f"{secs:.9f}".rstrip("0").rstrip(".") + "s"


def _format_percent(share: float) -> str:
    return f"{share * 100:.3f}".rstrip("0").rstrip(".") + "%"


def check(schedule: Schedule, methods: FaultInjectionMethods, *, nodes: int, ends_s: float | None) -> None:
    """Raise ScheduleError for the first impossible step. ``ends_s`` is the run's length with warm-up, if known."""
    for step in schedule:
        if step.kind is not None and (why := methods.why_unsupported(step.kind)):
            raise ScheduleError(f"'{step}': {why}")
        if (number := max(end.node_number or 0 for end in step.both_directions)) > nodes:
            raise ScheduleError(f"'{step}': there is no node {number}, the cluster has {_format_node_count(nodes)}")
        if step.peer and nodes < 3:
            raise ScheduleError(f"'{step}' needs at least three nodes, and the cluster has {_format_node_count(nodes)}")
        if step.removes_node and step.target == ALL and not methods.demo:
            raise ScheduleError(f"'{step}': {POWER_CUT_IS_LOCAL_TEXT}")
        if nodes == 1 and step.removes_node and step.target != ALL:
            raise ScheduleError(f"'{step}' takes the cluster's only node, and a cluster without any can't be measured")
        restarts = step.kind is not None and step.kind.ends_process and step.for_s is not None
        if restarts and (why := methods.why_unsupported(FaultKind.RESTART)):
            raise ScheduleError(f"'{step}': {why}, so leave for out")
        if ends_s is not None and (step.at_s >= ends_s or step.ends_s > ends_s):
            raise ScheduleError(f"'{step}' is after the end of the run, which lasts {_format_time(ends_s)} in all")
    _check_quorum(schedule, nodes)
    if not methods.demo:
        _check_one_node_stays(schedule, nodes)


def _check_one_node_stays(schedule: Schedule, nodes: int) -> None:
    """Raise ScheduleError if overlapping steps are certain to take every node."""
    active: list[FaultStep] = []
    for step in schedule:
        active = [one for one in active if one.for_s is None or one.ends_s > step.at_s]
        if step.kind is None:
            active = [one for one in active if step.target not in (ALL, one.target)]
        elif step.removes_node and (step.node_number is None or _names_another_node(step, active)):
            active.append(step)
            if step.target != MAJORITY and sum(_node_count_of(one, nodes) for one in active) >= nodes:
                raise ScheduleError(f"'{step}' would take the last live node, and {POWER_CUT_IS_LOCAL_TEXT}")


def _names_another_node(step: FaultStep, earlier: list[FaultStep]) -> bool:
    return all(one.node_number not in (None, step.node_number) for one in earlier)


def _node_count_of(step: FaultStep, nodes: int) -> int:
    return {ALL: nodes, MAJORITY: quorum_of(nodes)}.get(step.target, 1)


def _format_node_count(count: int) -> str:
    return f"{count} node{'s' if count > 1 else ''}"


def _check_quorum(schedule: Schedule, nodes: int) -> None:
    """Raise ScheduleError unless a majority survives the faults that are never undone. Each ``leader`` or ``follower``
    target is assumed to hit a different node."""
    lasting: list[FaultStep] = []
    for number, step in enumerate(schedule):
        if step.kind is None:
            lasting = [one for one in lasting if step.target not in (ALL, one.target)]
        elif step.removes_node and step.for_s is None and not _is_revived_later(schedule[number:], step):
            if step.node_number is None or step.node_number not in [one.node_number for one in lasting]:
                lasting.append(step)
            taken = sum(_node_count_of(one, nodes) for one in lasting)
            if nodes - taken < quorum_of(nodes):
                others = " and ".join(f"'{one}'" for one in lasting[:-1])
                together = f" together with {others}" if others else ""
                raise ScheduleError(
                    f"'{step}'{together} leaves no majority of {_format_node_count(nodes)} and is "
                    "never undone: say for how "
                    "long, or add revive all"
                )


def _is_revived_later(later_steps: Schedule, step: FaultStep) -> bool:
    return any(one.kind is None and one.target in (ALL, step.target) for one in later_steps)
