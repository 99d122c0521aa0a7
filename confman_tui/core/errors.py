"""The program's exit codes, and errors that end the program with a one-line message instead of a traceback."""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum
from typing import Self

EXIT_OK = 0
EXIT_NO_SUCCESS = 1
"""No request succeeded, a locustfile failed, or no round of a drill could be checked."""
EXIT_USAGE = 2
EXIT_NO_CLUSTER = 3
EXIT_UNAVAILABLE = 4
"""A node crashed or did not recover in time, writes did not resume, or a drill exceeded ``--max-unavailable``."""
EXIT_DATA_LOSS = 5
EXIT_GENERATOR_BOUND = 6
"""The load generator, not the cluster, was the bottleneck."""
EXIT_WORKER_FAILED = 7
EXIT_REGRESSION = 8
EXIT_THRESHOLD = 9
EXIT_NOT_LINEARIZABLE = 10
EXIT_INCONCLUSIVE = 11
EXIT_SAVE_FAILED = 12
EXIT_DATA_LEFT_BEHIND = 13
EXIT_UNHEALTHY = 14
EXIT_CRASH = 70
"""EX_SOFTWARE of sysexits.h."""
EXIT_INTERRUPTED = 130

EXIT_CODES = {
    EXIT_OK: "passed, possibly with warnings",
    EXIT_NO_SUCCESS: "too many requests or a locustfile failed, or no round of a drill could be checked",
    EXIT_USAGE: "invalid usage or settings, or too few resources here or in the cluster",
    EXIT_NO_CLUSTER: "no cluster, no leader, or rejected credentials; worker: no master",
    EXIT_UNAVAILABLE: "a node crashed, a node or writes did not come back, or --max-unavailable failed",
    EXIT_DATA_LOSS: "lost, diverged or phantom data; two leaders; a CAS, watch or lease violation",
    EXIT_GENERATOR_BOUND: "--strict: the load generator or this machine, not the cluster, limited a run",
    EXIT_WORKER_FAILED: "a worker did not start, did not join or was lost: the results are invalid",
    EXIT_REGRESSION: "compare or ab with --fail-on worse: a metric is worse",
    EXIT_THRESHOLD: "a threshold (--threshold) failed, or there was no data to check it against",
    EXIT_NOT_LINEARIZABLE: "reads are not linearizable, and the system or --check-reads strict demands it",
    EXIT_INCONCLUSIVE: "inconclusive: a check could not finish, or a fault did not take effect",
    EXIT_SAVE_FAILED: "results could not be written",
    EXIT_DATA_LEFT_BEHIND: "benchmark data could not be removed from the cluster",
    EXIT_UNHEALTHY: "status: the cluster is degraded or unavailable; watch: an alarm, or it is stuck",
    EXIT_CRASH: "internal error",
    EXIT_INTERRUPTED: "interrupted; results are saved and the benchmark data is removed",
}
"""The meaning of each exit code in ``--help``."""
EXIT_ORDER = (
    *(
        EXIT_CRASH,
        EXIT_INTERRUPTED,
        EXIT_DATA_LOSS,
        EXIT_USAGE,
        EXIT_NO_CLUSTER,
        EXIT_NOT_LINEARIZABLE,
        EXIT_SAVE_FAILED,
    ),
    *(EXIT_WORKER_FAILED, EXIT_INCONCLUSIVE, EXIT_UNHEALTHY, EXIT_UNAVAILABLE, EXIT_THRESHOLD, EXIT_REGRESSION),
    *(EXIT_GENERATOR_BOUND, EXIT_NO_SUCCESS, EXIT_DATA_LEFT_BEHIND),
)
"""If several exit codes apply, the first in this order is used."""
FAILURES_OF_NODES = (EXIT_DATA_LOSS, EXIT_NOT_LINEARIZABLE, EXIT_UNAVAILABLE)
"""The exit codes for data that was lost or read wrongly, and for nodes that crashed or did not recover."""


class Bottleneck(StrEnum):
    """What limited a run instead of the cluster. Files have `Reason.GENERATOR_BOUND` for all of them."""

    NOT_RECORDED = ""
    GENERATOR = "generator"
    """This program used up its core or the machine, or ran out of ports, files or the like."""
    NODES = "nodes"
    OTHER_PROGRAMS = "other_programs"
    CPU_QUOTA = "cpu_quota"
    UNKNOWN = "unknown"

    @property
    def label(self) -> str:
        return {
            Bottleneck.GENERATOR: "load generator at its limit",
            Bottleneck.NODES: "the nodes fill this machine",
            Bottleneck.OTHER_PROGRAMS: "this machine is busy",
            Bottleneck.CPU_QUOTA: "CPU quota used up",
        }.get(self, "limited by this machine")


def common_bottleneck(found: Iterable[Bottleneck]) -> Bottleneck:
    """Return the bottleneck of several runs: `Bottleneck.UNKNOWN` if they differ."""
    first, *others = {*found} - {Bottleneck.NOT_RECORDED} or {Bottleneck.NOT_RECORDED}
    return Bottleneck.UNKNOWN if others else first


class Reason(StrEnum):
    """The short form of an exit reason, spelled as in saved files. A new kind of statement needs no member here:
    the class makes a value of any text, such as ``3 lost writes``, or one that a later version saved."""

    NONE = ""
    GENERATOR_BOUND = "generator-bound"
    THRESHOLD_FAILED = "threshold broken"
    THRESHOLD_UNKNOWN = "threshold unknown"
    THRESHOLD_INCONCLUSIVE = "threshold inconclusive"
    THRESHOLD_OMITS_TIMEOUTS = "threshold omits timeouts"
    NO_SUCCESS = "no request succeeded"
    NOT_STEADY = "not steady"
    NEVER_SENT = "never sent"
    REQUESTS_HUNG = "requests hung"
    NO_RESPONSES = "no responses"
    STOPPED_EARLY = "stopped early"
    STOPPED_IN_WARMUP = "stopped in warm-up"
    INTERRUPTED = "interrupted"
    ABORTED = "aborted"
    OWN_BUG = "bug in confman-tui"
    PROGRAM_KILLED = "broken off"
    RESULTS_INVALID = "figures invalid"
    FILES_NOT_WRITTEN = "files not written"
    NO_LEADER = "no leader"
    LEADER_NOT_LISTED = "leader not listed"
    NO_ROUND_CHECKED = "no round checked"
    ROUNDS_NOT_CHECKED = "rounds not checked"
    HALTED = "halted"
    NOT_RECOVERED = "node did not come back"
    NOT_RESTARTED = "cluster did not start again"
    DOWNTIME_OVER_LIMIT = "unavailable too long"
    DOWNTIME_NOT_CHECKED = "downtime limit not checked"
    LATE_PHANTOMS = "refused writes present"
    TWO_LEADERS = "two leaders"
    UNWRITTEN_VALUE = "unwritten value"
    NO_RATE_SUSTAINED = "no rate sustained"
    LIMIT_NOT_FOUND = "limit not found"
    THROTTLED = "throttled"
    UNPLANNED_INCIDENT = "unplanned incident"
    WRITES_NOT_CHECKED = "writes not judged"
    """The value is that of saved files; people see its `label`."""
    WRITES_DID_NOT_RESUME = "writes did not resume"
    WRITES_RESUMED_LATE = "writes resumed after the load"
    REQUESTS_FAILED = "requests failed"
    TOO_MANY_FAILURES = "too many requests failed"
    NOT_OBSERVED = "not observed"
    NODE_CRASHED = "node crashed"
    NODE_DOWN = "node down"
    NODE_NOT_SERVING = "node not serving"
    NODE_OUT_OF_SERVICE = "node out of service"
    LATE_CHECK_CUT_SHORT = "late check cut short"
    KEYS_LEFT_BEHIND = "keys left behind"
    FAULT_NOT_UNDONE = "fault not undone"
    FAULT_NOT_INJECTED = "fault not injected"
    NODE_LEFT_DOWN = "node left down"
    RETURNED_EARLY = "node returned early"
    STALE_READS = "stale reads"
    NOT_LINEARIZABLE = "reads unexplained"
    READS_UNDECIDED = "reads undecided"
    POLLS_REFUSED = "polls refused"
    FSYNC_NOT_TESTED = "fsync not tested"
    UNHEALTHY = "unhealthy"
    ERROR = "error"

    @classmethod
    def _missing_(cls, value: object) -> Self | None:
        if not isinstance(value, str):
            return None
        other = str.__new__(cls, value)
        other._name_, other._value_ = "OTHER", value
        return other

    __hash__ = str.__hash__

    @property
    def label(self) -> str:
        """The reason as people see it."""
        labels: dict[str, str] = {
            Reason.DOWNTIME_OVER_LIMIT: "write downtime over the limit",
            Reason.RESULTS_INVALID: "results invalid",
            Reason.THRESHOLD_FAILED: "threshold failed",
            Reason.THRESHOLD_UNKNOWN: "threshold without data",
            Reason.NOT_LINEARIZABLE: "not linearizable",
            Reason.NODE_DOWN: "node not responding",
            Reason.NODE_LEFT_DOWN: "ended with a node down",
            Reason.WRITES_NOT_CHECKED: "writes not checked",
            Reason.PROGRAM_KILLED: "aborted",
            Reason.RETURNED_EARLY: "node restarted or resumed",
        }
        return labels.get(self, str(self))


@dataclass(frozen=True, slots=True)
class ExitReason:
    """A reason for a non-zero exit code or, with code 0, a warning, in the words in which it is saved."""

    code: int
    text: str
    word: Reason = Reason.NONE
    """A short form of `text`, a few words for a headline or a list."""
    bottleneck: Bottleneck = Bottleneck.NOT_RECORDED


def exit_code_of(reasons: Iterable[ExitReason]) -> int:
    """Return the reasons' exit code that comes first in `EXIT_ORDER`; 0 if there is none."""
    codes = {reason.code for reason in reasons}
    return next((code for code in EXIT_ORDER if code in codes), EXIT_OK)


class ConfmanTuiError(Exception):
    """An error with one clear sentence for the user and an exit code."""

    exit_code = EXIT_USAGE


class UsageError(ConfmanTuiError):
    """Wrong flag, setting or argument; names what was wrong and what is allowed."""


class ResultsError(UsageError):
    """A results file can't be written or read; the message names the file."""


class SkippedFileError(ResultsError):
    """A results file that is skipped; ``problem`` names the file and what is wrong with it."""

    def __init__(self, problem: str) -> None:
        super().__init__(f"{problem}, so it is left out")
        self.problem = problem


class ClusterError(ConfmanTuiError):
    """No cluster, no leader, or rejected credentials."""

    exit_code = EXIT_NO_CLUSTER
