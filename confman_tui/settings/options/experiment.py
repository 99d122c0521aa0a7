"""Settings of ``confman-tui ab``."""

import re
from dataclasses import dataclass, field, fields
from functools import partial

from confman_tui.settings import values
from confman_tui.settings.command_table import AB
from confman_tui.settings.options.run_parameters import RunParameters
from confman_tui.settings.setting import setting

DEFAULT_PAIRS = 8
DEFAULT_SCENARIO = "write-stress-10u"
"""It has no think time, so its throughput can show a gain."""
CLUSTER_FLAGS = ("demo-nodes", "demo-election-timeout", "demo-heartbeat", "demo-rtt", "demo-fsync", "lose-unsynced")
_PARAMETER_FLAGS = tuple(item.metadata["name"] for item in fields(RunParameters))
VARIABLE_FLAGS = (*_PARAMETER_FLAGS, "tier", "workers", "protocol", "consistency", "request-timeout", *CLUSTER_FLAGS)
"""The flags that ``--vary`` takes besides the names of variables."""
SAMPLE_FLAGS = frozenset(
    (
        *VARIABLE_FLAGS,
        *("demo", "etcd", "system", "launch-env", "api-key", "wait", "poll", "probe", "no-metrics"),
        *("scenario", "workload", "locustfile", "locust-args", "fault", "max-unavailable"),
        *("threshold", "strict", "verify", "late", "check-reads", "check-values", "output-dir", "yes"),
    )
)
"""The flags of a run or drill that ``ab`` takes too, and passes on to each sample. Any other is refused by name."""
BORROWED_FLAGS = SAMPLE_FLAGS | {"label", "report", "listen", "json", "fail-on", "headless", "theme"}
"""All flags of other commands that ``ab`` takes."""

_option = partial(setting, "experiments")


@dataclass(frozen=True, slots=True)
class Variation:
    """The value of ``--vary``: a variable or flag, with its values on the sides A and B."""

    name: str
    values: tuple[str, str] = field(repr=False)


def _parse_variation(text: str) -> Variation:
    name, _, rest = text.partition("=")
    both = rest.split(",")
    if len(both) != 2 or "\0" in rest:
        raise ValueError("must be NAME=V1,V2 with two values, such as Raft__SnapshotInterval=100,1000")
    if (flag := name.replace("_", "-")) in VARIABLE_FLAGS:
        name = flag
    elif not re.fullmatch(r"[A-Za-z_][A-Za-z0-9_.:]*", name):
        raise ValueError(f"NAME must be an environment variable, or one of {', '.join(VARIABLE_FLAGS)}")
    return Variation(name, (both[0], both[1]))


@dataclass(frozen=True, kw_only=True)
class ExperimentOptions:
    vary: Variation | None = _option(  # noqa: RUF009 (it makes a field)
        "--vary NAME=V1,V2",
        frozenset({AB}),
        "compare two values of a variable on one build, or of a flag such as users or demo-rtt",
        _parse_variation,
        flag_only=True,
    )
    pairs: int = _option(
        "--pairs N",
        frozenset({AB}),
        "pairs of samples, 3 to 500; an answer needs 6, and more detect smaller changes",
        values.integer_parser(3, 500),
        str(DEFAULT_PAIRS),
    )
