"""Settings of ``confman-tui hunt``."""

from dataclasses import dataclass
from functools import partial

from confman_tui.settings import values
from confman_tui.settings.command_table import HUNT
from confman_tui.settings.faults.kinds import ALL_FAULTS, POWER_CUT
from confman_tui.settings.faults.patterns import PATTERNS, RANDOM
from confman_tui.settings.options.experiment import CLUSTER_FLAGS
from confman_tui.settings.setting import setting
from confman_tui.settings.workload import OperationKind

DEFAULT_SEARCH_S = 300.0
MIN_RECOVERY_S = 60.0
"""No cluster is said not to recover before this time."""
TRIAL_FLAGS = frozenset(
    (
        *CLUSTER_FLAGS,
        *("demo", "launch", "launch-env", "etcd", "system", "system-option", "api-key", "protocol", "consistency"),
        *("wait", "request-timeout", "poll-timeout", "check-reads", "output-dir"),
    )
) - {"lose-unsynced"}
"""The settings of a run that ``hunt`` takes too, and passes on to each trial. No other setting affects a trial."""
BORROWED_FLAGS = TRIAL_FLAGS | {
    "for",
    "seed",
    "lose-unsynced",
    "label",
    "report",
    "listen",
    "json",
    "verbose",
    "headless",
    "theme",
}
"""All flags of other commands that ``hunt`` takes."""

_PATTERN_NAMES = (*(pattern.name for pattern in PATTERNS), RANDOM)
_OPERATION_NAMES = tuple(kind.value for kind in OperationKind)
_FAULT_NAMES = (*(kind.value for kind in ALL_FAULTS if not kind.drops_messages), POWER_CUT)
_option = partial(setting, "hunts")


@dataclass(frozen=True, kw_only=True)
class HuntOptions:
    pattern_names: tuple[str, ...] = _option(
        "--pattern NAME",
        frozenset({HUNT}),
        f"try only this pattern (repeatable): {', '.join(pattern.name for pattern in PATTERNS)}, or {RANDOM}",
        values.choice(_PATTERN_NAMES),
        many=True,
        listed=True,
        flag_only=True,
    )
    skipped: tuple[str, ...] = _option(
        "--skip NAME",
        frozenset({HUNT}),
        f"leave out an operation ({', '.join(_OPERATION_NAMES)}), a kind of fault ({', '.join(_FAULT_NAMES)}) or a "
        "pattern (repeatable)",
        values.choice((*_OPERATION_NAMES, *_FAULT_NAMES, *_PATTERN_NAMES)),
        many=True,
        listed=True,
        flag_only=True,
    )
    keep_going: bool = _option(
        "--keep-going",
        frozenset({HUNT}),
        "go on after a violation, and report each kind once",
        flag_only=True,
    )
    shrink_s: float = _option(
        "--shrink-for TIME",
        frozenset({HUNT}),
        "total time for shrinking violations and repeating them; 0: none",
        values.seconds(0.0, 86_400.0, "0 to 24 h", allow_zero=True),
        "5m",
    )
