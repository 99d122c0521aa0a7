"""Parses fault schedules (``--faults``): which faults happen to which nodes and when.

Semicolons separate the steps. Each names a fault, a node, the time after the run's first request and a duration: ``kill
leader @10s for 8s``, ``pause majority @40s for 3s``, ``slow follower by 200ms @5s for 10s``, ``lose 20% to node:2
@5s``, ``partition leader from follower @5s``, ``kill all @45s for 2s``, ``revive all @55s``.

A step may also begin or end at an event (see `waits`), hit the node of an earlier step, or end the run: ``isolate
leader after 100 writes until election; kill step:1 after undo for 1s; end after recovery``.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

import msgspec

from confman_tui.core.limits import SCHEDULE_FILE, read_within
from confman_tui.core.text.encoding import decode_text
from confman_tui.settings.faults.kinds import ALL_FAULTS, POWER_CUT, FaultKind
from confman_tui.settings.faults.waits import (
    STEP_PREFIX,
    TIME_PATTERN,
    WaitKind,
    Waits,
    format_time,
    format_waits,
    parse_duration,
    parse_waits,
)
from confman_tui.settings.values import parse_file_path, quote_input, seconds

REVIVE = "revive"
END = "end"
LEADER = "leader"
FOLLOWER = "follower"
MAJORITY = "majority"
ALL = "all"
NODE_TARGET_PREFIX = "node:"
EXAMPLE_SCHEDULE = "kill leader @10s for 8s"
MAX_STEPS = 1000
MAX_DELAY_S = 10.0
"""The longest delay that a ``slow`` fault may add to a node's messages."""
_VERBS = (*(kind.value for kind in ALL_FAULTS), REVIVE)
_START_PATTERN = rf"(?: *@ ?(?P<at>{TIME_PATTERN})| +after +(?P<after>(?:(?! for | until ).)+))"
"""Matches a step's start, with the space before it: ``@10s`` or ``after 100 writes``."""
_STEP_PATTERN = re.compile(
    rf"(?ai)(?P<verb>[a-z]+)(?: +(?P<share>[0-9.]+) ?% +to)? +(?P<target>[a-z]+(?::[0-9]+)?)"
    r"(?: +from +(?P<peer>[a-z]+(?::[0-9]+)?))?"
    rf"(?: +by +(?P<delay>{TIME_PATTERN}))?{_START_PATTERN}"
    rf"(?: +for +(?P<length>{TIME_PATTERN})| +until +(?P<until>.+))?"
)
"""Matches ``slow follower by 200ms @5s for 10s``, ``lose 20% to node:2 @5s``, and
``partition leader from follower after 100 writes until election``."""
_END_PATTERN = re.compile(rf"(?ai){END}{_START_PATTERN}")
_RANDOM_PATTERN = re.compile(r"(?ai)random: ?([0-9]{1,9})((?: ?\+ ?[a-z-]+)*)")
"""Matches ``random:6`` and ``random:3 + power-cut + links``."""
_LINKS = "links"
_parse_start_time = seconds(0.0, 86_400.0, "0 to 24 h", allow_zero=True)
_parse_delay = seconds(0.0, MAX_DELAY_S, f"more than 0 and at most {MAX_DELAY_S:g} s")


@dataclass(frozen=True, slots=True)
class FaultStep:
    verb: str
    """What the step does: the name of a fault, such as ``kill``; ``revive``, which undoes faults; or ``end``."""
    target: str
    """`LEADER`, `FOLLOWER`, `MAJORITY`, ``node:2`` (from 1 on, in the order of the nodes), ``step:1`` or `ALL`."""
    at_s: float
    """Seconds from the run's first request; with ``after``, the earliest time that the steps before it allow."""
    for_s: float | None = None
    """Seconds until the fault is undone; None: see ``until``, or else until a ``revive`` or the run's end."""
    amount: float | None = None
    """Seconds that messages are late (``slow``), or the share of them that is lost (``lose``)."""
    peer: str = ""
    """The other end of a partition, in the form of `target`."""
    after: Waits = ()
    """The events at which the step begins, awaited from the previous step on."""
    until: Waits = ()
    """The events at which the fault is undone, awaited from its injection on."""

    @property
    def kind(self) -> FaultKind | None:
        """The kind of fault; None for ``revive`` and ``end``."""
        return None if self.verb in (REVIVE, END) else FaultKind(self.verb)

    @property
    def removes_node(self) -> bool:
        return self.kind is not None and self.kind.removes_node

    @property
    def has_end(self) -> bool:
        """Whether the step says when its fault is undone."""
        return self.for_s is not None or bool(self.until)

    def certainly_lasts_until(self, later: FaultStep, number: int) -> bool:
        """Return whether the schedule's text alone shows that this step's fault still lasts at the ``later`` step,
        whose position is ``number``. Return False if that depends on when an event happens."""
        if self.until:
            return any(wait.kind is WaitKind.STEP and wait.number >= number and not wait.or_s for wait in self.until)
        return self.for_s is None or (not (self.after or later.after) and self.ends_s > later.at_s)

    @property
    def ends_s(self) -> float:
        """When the step is over, its undoing included, in seconds from the run's first request."""
        return self.at_s + (self.for_s or 0.0)

    @property
    def node_number(self) -> int | None:
        return int(self.target.removeprefix(NODE_TARGET_PREFIX)) if self.target.startswith(NODE_TARGET_PREFIX) else None

    @property
    def target_step(self) -> int | None:
        """The number of the step whose node is the target."""
        return int(self.target.removeprefix(STEP_PREFIX)) if self.target.startswith(STEP_PREFIX) else None

    @property
    def named_steps(self) -> set[int]:
        """The numbers of the steps that this one names, as a target or an event."""
        awaited = {wait.number for wait in (*self.after, *self.until) if wait.kind is WaitKind.STEP}
        return awaited | {end.target_step for end in self.both_directions if end.target_step is not None}

    @property
    def both_directions(self) -> tuple[FaultStep, ...]:
        """The step and, for a partition, the same step with its peer as the target."""
        return (self, replace(self, target=self.peer, peer=self.target)) if self.peer else (self,)

    def __str__(self) -> str:
        what = f"{self.verb} {self.target}".strip() + (f" from {self.peer}" if self.peer else "")
        if self.amount is not None:
            slow = self.verb == FaultKind.SLOW
            what = (
                f"{what} by {format_time(self.amount)}"
                if slow
                else f"{self.verb} {_format_percent(self.amount)} to {self.target}"
            )
        start = f"after {format_waits(self.after)}" if self.after else f"@{format_time(self.at_s)}"
        if self.until:
            return f"{what} {start} until {format_waits(self.until)}"
        return f"{what} {start}" if self.for_s is None else f"{what} {start} for {format_time(self.for_s)}"


class RandomFaults(msgspec.Struct, frozen=True):
    """A request for random faults (``random:6``), which `random_schedule` fulfils once the run's length is known."""

    count: int
    links: bool = False
    """Whether link faults are asked for."""
    power_cut: bool = False

    def __str__(self) -> str:
        text = f"random:{self.count}"
        if self.links:
            text += f"+{_LINKS}"
        if self.power_cut:
            text += f"+{POWER_CUT}"
        return text


Schedule = tuple[FaultStep, ...]


class ScheduleError(ValueError):
    """An invalid schedule. The text names the wrong step, and is a sentence without a full stop."""


def parse(text: str) -> Schedule | RandomFaults:
    """Parse a schedule, or a request for random faults. Raises ScheduleError.

    Steps that begin at fixed times may be written in any order, and are sorted by time. But ``after`` waits from the
    previous step on, and ``step:N`` counts the steps as written. So a schedule with either is not sorted, and is
    refused if its times go backwards, as in ``kill leader @5s for 1s; kill leader after undo; pause leader @2s``.
    """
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
    if any(step.after or step.named_steps for step in steps):
        steps = _with_earliest_times(steps)
    else:
        steps.sort(key=lambda step: step.at_s)
    for number, step in enumerate(steps, 1):
        if problem := _problem_of_place(step, number, steps):
            raise ScheduleError(f"'{step}': {problem}")
    return tuple(steps)


def _with_earliest_times(steps: list[FaultStep]) -> list[FaultStep]:
    placed: list[FaultStep] = []
    for step in steps:
        earliest_s = placed[-1].at_s if placed else 0.0
        if not step.after and step.at_s < earliest_s:
            raise ScheduleError(f"'{step}': with after or {STEP_PREFIX}N, steps must be written in their order")
        placed.append(replace(step, at_s=earliest_s) if step.after else step)
    return placed


def _problem_of_place(step: FaultStep, number: int, steps: list[FaultStep]) -> str:
    """Return why the step can't be at position ``number`` (from 1) of the schedule; empty if it can.

    A step's target and start can depend only on earlier steps, which have happened by then. Its end may wait for a
    later step: ``kill node:1 @1s until step:2; pause node:2 @5s for 1s``. The target ``step:1`` means the node that
    step 1 has hit, so step 1 must hit exactly one node, which ``kill all`` or ``revive`` does not.
    """
    if step.verb == END and number < len(steps):
        return f"{END} must be the last step"
    if number == 1 and any(wait.kind is WaitKind.EFFECT for wait in step.after):
        return "the first step has no previous step whose effect it could wait for"
    if missing := [named for named in step.named_steps if named > len(steps)]:
        return f"there is no step {missing[0]}, the schedule has {len(steps)}"
    if any(named >= number for named in replace(step, until=()).named_steps):
        return f"only until can name this step or a later one as {STEP_PREFIX}N"
    for end in step.both_directions:
        named_step = None if end.target_step is None else steps[end.target_step - 1]
        if named_step is not None and (named_step.kind is None or named_step.target in (MAJORITY, ALL)):
            return f"{end.target} must be a fault on one node"
    return ""


def waits_for_events(schedule: Schedule) -> bool:
    return any(step.after or step.until for step in schedule)


def ends_the_run(faults: Schedule | RandomFaults) -> bool:
    return not isinstance(faults, RandomFaults) and any(step.verb == END for step in faults)


def revivals_of(schedule: Schedule, number: int) -> list[FaultStep]:
    """Return the later ``revive`` steps that name the target of the step with this number (from 1)."""
    targets = (ALL, schedule[number - 1].target, f"{STEP_PREFIX}{number}")
    return [later for later in schedule[number:] if later.verb == REVIVE and later.target in targets]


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
            data = read_within(SCHEDULE_FILE, path)
        except OSError as error:
            raise ValueError(f"{quote_input(str(path))} can't be read: {error.strerror}") from None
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
    """Raise ValueError if the verb can't have this target or, for a partition, this peer.

    ``partition follower from follower`` is allowed, since a cluster has several followers; any other name at both ends
    is the same node. Besides ``revive``, only the faults that are signals (kill, stop and pause) can take ``all``.
    """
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
        if end not in targets and not re.fullmatch(rf"(?a)({NODE_TARGET_PREFIX}|{STEP_PREFIX})[1-9][0-9]{{0,2}}", end):
            raise ValueError(f"{verb} takes {', '.join(targets)} or {NODE_TARGET_PREFIX}N, N from 1 on, or step:N")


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
    end_match = _END_PATTERN.fullmatch(text)
    match = end_match or _STEP_PATTERN.fullmatch(text)
    if match is None:
        raise ScheduleError(f"{quote_input(text)} is not a step; a step looks like {EXAMPLE_SCHEDULE}")
    try:
        step = FaultStep(END, "", 0.0) if end_match else _parse_action(match)
        if match["after"]:
            return replace(step, after=parse_waits(match["after"]))
        return replace(step, at_s=round(_parse_start_time(match["at"]), 9))
    except ValueError as error:
        raise ScheduleError(f"{quote_input(text)}: {error}") from None


def _parse_action(match: re.Match[str]) -> FaultStep:
    """Return the step without its start. Raises ValueError."""
    verb = match["verb"].lower()
    target = match["target"].lower()
    peer = (match["peer"] or "").lower()
    if verb not in _VERBS:
        raise ValueError(f"the faults are {', '.join(_VERBS)}")
    _check_targets(verb, target, peer)
    amount = _parse_amount(verb, match["delay"], match["share"])
    if verb == REVIVE and (match["length"] or match["until"]):
        raise ValueError(f"revive takes no duration ({'for' if match['length'] else 'until'})")
    for_s = round(parse_duration(match["length"]), 9) if match["length"] else None
    until = parse_waits(match["until"]) if match["until"] else ()
    return FaultStep(verb, target, 0.0, for_s, amount, peer, until=until)


def _parse_share(text: str) -> float:
    """Convert a percentage such as ``20`` to a fraction."""
    percent = float(text) if re.fullmatch(r"(?a)[0-9]{1,3}(\.[0-9]{1,3})?", text) else 0.0
    if not 0 < percent <= 100:
        raise ValueError(f"{quote_input(text + '%')} must be a share of more than 0% and at most 100%")
    return round(percent / 100, 5)


def _format_percent(share: float) -> str:
    return f"{share * 100:.3f}".rstrip("0").rstrip(".") + "%"
