"""Tells which values of a run are only lower bounds: what they measure had not ended, or was not always observed.

Each function returns the reason, or nothing if the value is exact; an unknown value is None in the first place. The
table of metrics names these functions, so that tiles, thresholds and comparisons agree."""

from confman_tui.results.model import ScenarioResult

_HAD_NOT_ENDED = "it had not ended when the run did"
NOT_ALWAYS_OBSERVED = "the cluster was not observed all the time"
ELECTIONS_MAY_BE_MISSING = "an election may not have been observed to its end"


def of_downtime(result: ScenarioResult) -> str:
    if any(outage.lasting for outage in result.outages):
        return _HAD_NOT_ENDED
    longest_s = max((outage.seconds for outage in result.outages), default=0.0)
    return NOT_ALWAYS_OBSERVED if any(gap_s > longest_s for gap_s in result.unobserved_writes_s) else ""


def of_client_stall(result: ScenarioResult) -> str:
    return _HAD_NOT_ENDED if result.stall is not None and result.stall.is_lower_bound else ""


def of_elections(result: ScenarioResult) -> str:
    return "" if result.missed_elections == 0 else ELECTIONS_MAY_BE_MISSING


def of_memory(result: ScenarioResult) -> str:
    has_gaps = any(node.has_gaps for node in result.node_resources)
    return "the nodes' memory was not read all the time" if has_gaps else ""
