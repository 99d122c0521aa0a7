"""What precedes the sentence of a check's finding."""

_SELF_EXPLANATORY_WHEN_FAILED = frozenset({"counters", "locustfile", "progress", "reads"})
_SELF_EXPLANATORY = frozenset(
    {
        "access",
        "alarms",
        "claim",
        "crashes",
        "data in memory",
        "disk space",
        "durability",
        "end state",
        "failed requests",
        "faults",
        "leaders",
        "linearizability",
        "nodes",
        "observation",
        "plug-in",
        "rate limit",
        "recovery",
        "restart",
        "values",
    }
)
"""The checks whose problems are whole sentences. The others need their subject, as in ``client stall: 7.0 s``."""


def with_check_prefix(sentence: str, check: str, status: str, where: str = "") -> str:
    """Return a finding's line. A problem says what happened, such as ``node-1 is down``, while a pass names its check.
    ``where`` names the runs that have the finding."""
    is_problem = status not in ("passed", "note")
    if (is_problem and check in _SELF_EXPLANATORY) or (status == "failed" and check in _SELF_EXPLANATORY_WHEN_FAILED):
        check = ""
    prefix = " of ".join(filter(None, (check, where)))
    if check and status == "passed":
        prefix += " passed"
    return ": ".join(filter(None, (prefix, sentence)))
