"""What to do about each kind of warning or note. A kind is a word of the manual's glossary."""

from __future__ import annotations

from collections.abc import Iterable

_KEEP_THE_RUN = "keep the run's folder, and report it with the evidence"
_RUN_STATUS = "run `confman-tui status`, and read the nodes' logs"
_ADVICE = {
    "lost writes": "keep the run's folder: _lost.csv has the keys",
    "refused writes present": "keep the run's folder: _lost.csv has the keys",
    "writes not checked": "bring the nodes back, or raise --wait",
    "durability": "check that every node is up and has caught up",
    "stale reads": "read from the leader, or with a stricter consistency",
    "not linearizable": "read from the leader, or with a stricter consistency",
    "reads": "run for longer, so that there are enough reads to check",
    "counters": _KEEP_THE_RUN,
    "watches": _KEEP_THE_RUN,
    "leases": _KEEP_THE_RUN,
    "history": "run for less time to keep the whole history",
    "threshold failed": "look at the graphs of `confman-tui report latest`",
    "threshold without data": "choose a scenario that has such requests or elections",
    "generator-bound": "add --workers, or use an idle machine",
    "not steady": "add --warmup if it climbed; if it fell, try `confman-tui sweep`",
    "never sent": "lower --rate, or add --users",
    "throttled": "raise the rate limit, or lower --rate",
    "denied": "renew the credentials, with access to bench-",
    "plug-in error": "fix the method that it names",
    "locustfile": "fix the locustfile, or set a threshold on failures",
    "no request succeeded": _RUN_STATUS,
    "failed requests": "look up their cause, and read the nodes' logs",
    "stopped early": "run it again to its end",
    "stopped in warm-up": "let it run past the warm-up",
    "interrupted": "run it again to its end",
    "aborted": "run it again to its end",
    "results invalid": "read the worker's output, and run it again",
    "files not written": "free some space, or choose another --output-dir",
    "no rate sustained": "start lower with --rate, or relax --threshold",
    "limit not found": "raise --max-rate",
    "no leader": "start a majority of the voters",
    "end state": _RUN_STATUS,
    "alarms": "free space in the cluster, and disarm the alarm",
    "node crashed": "read the node's log in the run's folder",
    "write downtime": "compare it with the election timeout",
    "write downtime over the limit": "lower the election timeout, or raise --max-unavailable",
    "downtime limit not checked": "run it again with more users, or on an idle machine",
    "node did not come back": "read the node's log; raise --wait for a slow start",
    "ended with a node down": "bring the node back before the run ends",
    "fault not injected": "check the quorum, and run the fault's command by hand",
    "kill was graceful": "make --kill-cmd send SIGKILL",
    "node returned early": "turn its supervisor off for the run",
    "faults": _RUN_STATUS,
    "halted": _RUN_STATUS,
    "no round checked": "run it again with more users, or on an idle machine",
    "rounds not checked": "run it again with more users, or on an idle machine",
    "unplanned incident": "run it again on an idle machine",
    "not observed": "run it again from a machine that stays awake and connected",
    "writes did not resume": _RUN_STATUS,
    "keys removed": "use another tier than other runs on this cluster",
    "no results": "wait for the run, or run it again",
    "failed": "`confman-tui runs show ID` says why",
    "not comparable": "run both sides with the same settings",
    "verdict": _RUN_STATUS,
}
KINDS = tuple(_ADVICE)


def kind_and_advice(candidates: Iterable[str]) -> tuple[str, str]:
    """Return the first of the candidate words that is a kind, with its advice; else the general kind ``verdict``."""
    kind = next((word for word in candidates if word in _ADVICE), "verdict")
    return kind, _ADVICE[kind]
