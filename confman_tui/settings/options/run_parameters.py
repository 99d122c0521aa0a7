"""The parameters of a run, each declared once. Its flag, its field in the dashboard's form, its value in the run's plan
and in ``run.json``, and its effect on comparisons all follow from that declaration."""
# ruff: noqa: RUF009 (the calls make dataclass fields, not defaults)

from dataclasses import dataclass, fields
from functools import partial
from typing import Any

from confman_tui.core.secret import hide_in_own_text
from confman_tui.core.sizes import KB
from confman_tui.settings import values
from confman_tui.settings.command_table import (
    BENCH_OR_DRILL,
    BENCH_OR_SWEEP,
    CAPACITY,
    LOAD_COMMANDS,
    LOAD_OR_WATCH,
    RUNS,
)
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.settings.scenarios import KEEPALIVE_S, ReadRouting, Routing
from confman_tui.settings.setting import Editable, Saved, Setting, setting
from confman_tui.systems import SYSTEMS

parse_run_length = values.seconds(0.0, 86_400.0, "more than 0 and at most 24 h")
_option, _data_option = partial(setting, "runs"), partial(setting, "data")


@dataclass(frozen=True, kw_only=True)
class RunParameters:
    """What the user can choose for one run. In a run's plan, the scenario's defaults are filled in."""

    users: int | None = _option(
        "--users N[,N…]",
        BENCH_OR_DRILL | {CAPACITY},
        f"concurrent users, 1 to {values.MAX_USERS} (default: the scenario's; with --rate, enough for 2 s of "
        "requests or for a longer --request-timeout, up to 256); a list such as 1,10,50 runs a series",
        values.ascending_list_parser(values.integer_parser(1, values.MAX_USERS), "1,10,50,100"),
        short="-u",
        listed=True,
        initial=None,
        saved=Saved("users", "{:,}"),
        editable=Editable("concurrent users", "per scenario", "user_steps"),
    )
    """The number of concurrent users; None if the scenario's default or ``user_steps`` applies."""
    rate: float | None = _option(
        "--rate N[,N…]",
        BENCH_OR_DRILL | {CAPACITY},
        f"total requests per second, {values.MIN_RATE:g} to {values.MAX_RATE:g}, as an open loop; "
        "latency counts from each request's scheduled time (default: closed loop)"
        "; a list such as 100,200,400 runs a series",
        values.parse_rates,
        listed=True,
        initial=None,
        saved=Saved("rate", "{:g} requests/s", if_unset="none"),
        editable=Editable("requests per second, in total", "closed loop", "rate_steps"),
    )
    duration_s: float | None = _option(
        "--duration TIME",
        BENCH_OR_SWEEP,
        "length of a run, such as 30s, 2m or 1h (default: the scenario's; 5s in a sweep)",
        parse_run_length,
        short="-t",
        initial=None,
        saved=Saved(),
        editable=Editable("of each run, such as 30s or 2m", "per scenario"),
    )
    """The length of a run in seconds; None: the scenario's duration or, in a series of runs, ``step_s``."""
    count: int | None = _option(
        "--count N",
        BENCH_OR_SWEEP,
        "requests of each run after any warm-up, over all users, failed ones included; the run ends with the last "
        "response, or sooner at a --duration that is given",
        values.integer_parser(1, values.MAX_COUNT),
        initial=None,
        saved=Saved("count", "{:,} requests", if_unset="none"),
        editable=Editable("requests of each run", "no limit"),
    )
    """The number of requests in a run's measured window; None: as many as fit into its duration."""
    payload_bytes: int = _data_option(
        "--payload SIZE[,SIZE…]",
        LOAD_COMMANDS,
        "size of a written value, 1 byte to 50 MB (1KB is 1,024 bytes); a list runs a series",
        values.ascending_list_parser(values.parse_payload_size, "10,1KB,100KB,1MB"),
        "1KB",
        listed=True,
        initial=KB,
        saved=Saved("payload", "{:,} bytes"),
        editable=Editable("size of a written value", "1KB", "payload_steps", values.format_exact_size),
    )
    """The size of a written value in bytes. If several sizes are run in turn, this is the first."""
    payload_kind: PayloadKind = _data_option(
        "--payload-kind KIND",
        LOAD_COMMANDS,
        "content of written values: random (base64 of random bytes), json (like configuration; compresses 3 to 5 "
        "times) or same (one value for all writes)",
        values.choice(tuple(PayloadKind)),
        PayloadKind.RANDOM.value,
        initial=PayloadKind.RANDOM,
        saved=Saved("kind of payload"),
    )
    warmup_s: float = _option(
        "--warmup TIME",
        BENCH_OR_SWEEP | {CAPACITY},
        "warm-up before each run, excluded from its results; any value replaces the warm-up of Confman's new nodes",
        values.whole_seconds(3600.0, "0 to 1 h"),
        "0s",
        initial=0.0,
        saved=Saved("warm-up", "{:g} s", is_minor=True),
        editable=Editable("seconds, not measured", "for new nodes"),
    )
    reads: ReadRouting = _option(
        "--reads WHERE",
        BENCH_OR_SWEEP | {CAPACITY},
        "nodes that receive reads and the writes of mixed runs: all, entry (the --host endpoint), leader, or "
        "followers, with writes to the leader",
        values.choice(tuple(ReadRouting)),
        "all",
        initial=ReadRouting.ALL,
        saved=Saved("--reads"),
        editable=Editable("all, leader, followers or entry", "all"),
    )
    writes: ReadRouting | None = _option(
        "--writes WHERE",
        LOAD_COMMANDS,
        "nodes that receive writes, with the values of --reads (default: the leader on Confman, all elsewhere; in "
        "mixed runs as --reads)",
        values.choice(tuple(ReadRouting)),
        initial=None,
        saved=Saved("--writes"),
    )
    """Which nodes receive writes; None: the default for the system and the scenario."""
    routing: str | None = _option(
        "--routing MODE",
        LOAD_COMMANDS,
        "how users choose a node: healthy (the default) avoids nodes that fail health checks; round-robin and pinned "
        "ignore the checks, as real clients do",
        values.choice(tuple(Routing)),
        initial=None,
        saved=Saved("--routing"),
        editable=Editable("healthy, round-robin or pinned", "healthy"),
    )
    """How users choose a node; None: as the workload specifies, or else only healthy nodes."""
    keepalive_s: float = _option(
        "--keepalive TIME",
        LOAD_COMMANDS,
        "with --routing round-robin or pinned: how long a silent node stays in use",
        values.seconds(0.1, 3600.0, "100 ms to 1 h"),
        f"{KEEPALIVE_S:g}s",
        initial=KEEPALIVE_S,
        saved=Saved("--keepalive", "{:g} s"),
        editable=Editable("round-robin timeout, seconds", f"{KEEPALIVE_S:g}"),
    )
    """With round-robin or pinned routing: how long users keep using a node that does not respond."""

    def run_parameters(self) -> dict[str, Any]:
        """Return the values of this class's fields by name, without those of a subclass."""
        return {item.name: getattr(self, item.name) for item in fields(RunParameters)}


@dataclass(frozen=True, slots=True, kw_only=True)
class UsedParameters:
    """The parameters that a result and its JSON have, as the run used them. The defaults are for results that lack
    one. Users, duration and value size are not here: a result has the measured ones."""

    rate: float | None = None
    """The initial rate of an open loop in requests per second. None: closed loop."""
    count: int | None = None
    """How many requests the run was to send; None if only a time or an event was to end it."""
    payload_kind: PayloadKind | None = None
    """The kind of written values; None for a scenario that only reads, or if not recorded."""
    warmup_s: float = 0.0
    """The warm-up before the run, which is left out of its metrics."""
    reads: ReadRouting | None = None
    """How reads were spread over the nodes; None for write-only scenarios and stock Locust's results."""
    routing: Routing = Routing.HEALTHY

    def used_parameters(self) -> dict[str, Any]:
        """Return the values of this class's fields by name, without those of a subclass."""
        return {name: getattr(self, name) for name in USED_PARAMETERS}


@dataclass(frozen=True, kw_only=True)
class NextRuns(RunParameters):
    """The parameters of the next runs, with their repeats, timeout and label, and the steps of a series."""

    repeat: int = _option(
        "--repeat N",
        BENCH_OR_SWEEP | {CAPACITY},
        "runs per scenario or step, 1 to 100; reports median, spread and confidence interval",
        values.integer_parser(1, 100),
        "1",
        initial=1,
        editable=Editable("runs of each scenario", "1"),
    )
    request_timeout_s: float | None = _option(
        "--request-timeout TIME",
        LOAD_COMMANDS,
        "timeout of each load request, 0.1 s to 120 s (default: "
        + ", ".join(f"{one.facts.title} {one.facts.request_timeout_s:g}s" for one in SYSTEMS.values())
        + "); seeding and cleanup wait up to a minute",
        values.seconds(0.1, 120.0, "0.1 s to 120 s"),
        initial=None,
        editable=Editable("of each request, such as 5s", "per system", format="{:.10g}s".format),
    )
    label: str | None = _option(
        "--label TEXT",
        LOAD_OR_WATCH | {RUNS},
        "label for these runs in the run history",
        values.parse_label,
        initial=None,
        editable=Editable("in the run history, such as before", "none"),
    )
    user_steps: tuple[int, ...] = ()
    rate_steps: tuple[int, ...] = ()
    payload_steps: tuple[int, ...] = ()
    """Users, requests per second or bytes at each step of a series, ascending, at least two; empty: no such series."""
    payload_given: bool = False
    """Whether the user chose the payload, which then replaces a workload's own value sizes."""
    warmup_given: bool = False
    """Whether the user chose a warm-up, even of 0 s, which then replaces that of Confman's new nodes."""

    @property
    def stepped_parameters(self) -> list[Setting]:
        """The parameters that have several values. Once the settings are resolved, there is at most one."""
        return [
            parameter for parameter in _PARAMETERS if parameter.steps_field and getattr(self, parameter.steps_field)
        ]

    def next_runs(self) -> dict[str, Any]:
        """Return the values of this class's fields by name, without those of a subclass. They go into an event that is
        saved, so the label has its secrets hidden."""
        own_values = {item.name: getattr(self, item.name) for item in fields(NextRuns)}
        return own_values | {"label": self.label and hide_in_own_text(self.label)}

    def form_text(self, parameter: Setting) -> str:
        """Return an editable parameter as the user would type it; empty if it is not set."""
        assert parameter.editable is not None
        steps = getattr(self, parameter.steps_field) if parameter.steps_field else ()
        is_unset = {"payload": not self.payload_given, "warmup": not (self.warmup_given or self.warmup_s)}
        value = None if is_unset.get(parameter.name) else getattr(self, parameter.field)
        return ", ".join(parameter.editable.format(one) for one in steps or [value] if one is not None)

    def edited_values(self) -> dict[str, Any]:
        """Return the values that the dashboard's form sets, by field name."""
        steps = (parameter.steps_field for parameter in EDITABLE_PARAMETERS)
        names = (*(one.field for one in EDITABLE_PARAMETERS), *filter(None, steps), "payload_given", "warmup_given")
        return {name: getattr(self, name) for name in names}


_PARAMETERS = tuple(Setting(item.name, **item.metadata) for item in fields(NextRuns) if item.metadata)
SAVED_PARAMETERS = {one.field: one.saved for one in _PARAMETERS if one.saved is not None}
"""How each saved parameter is compared, by the name of its field, which `Manifest` must have too."""
USED_PARAMETERS = tuple(item.name for item in fields(UsedParameters))
_EDITABLE = [parameter for parameter in _PARAMETERS if parameter.editable is not None]
_LAST_IN_FORM = {"count": 1, "reads": 2, "request-timeout": 3, "label": 4}
EDITABLE_PARAMETERS = tuple(sorted(_EDITABLE, key=lambda parameter: _LAST_IN_FORM.get(parameter.name, 0)))
"""In the form's order. Add a field at the end, so that `tab` keeps reaching the others with the same presses."""
