"""The notes on a run: what is worth knowing, and is neither a finding nor a reason of its verdict."""

from collections.abc import Iterator, Sequence

from confman_tui.clients.shown_names import NodeNames
from confman_tui.presentation.building.node_remarks import stuck_node_notes
from confman_tui.presentation.page import CAPACITY_ADVICE, NoteWeight, Remark
from confman_tui.presentation.tables import result_notes
from confman_tui.presentation.tables.node_work import busy_applying_note, node_timings_note
from confman_tui.results.model import ScenarioResult
from confman_tui.results.pacing import THINK_TIME, pace_text
from confman_tui.results.tree import runs_in
from confman_tui.settings.scenarios import ReadRouting

_MAX_REDIRECTED_SHARE = 0.1
_PACED_WRITE_SCENARIOS = ("write-1u", "write-10u")


def run_notes(run: ScenarioResult, names: NodeNames) -> Iterator[Remark]:
    """Yield what is worth knowing of a run, and is neither a finding nor a reason of its verdict."""
    yield from changed_load_remarks(run)
    yield from stuck_node_notes(run, names)
    qualifiers = {
        "stopped early": run.note if run.caveat else "",
        "latency": result_notes.slower_failures_note(run),
        "not verified": result_notes.unverified_writes_note(run),
        "never sent": result_notes.unsent_requests_note(run),
    }
    for kind, text in qualifiers.items():
        if text:
            yield Remark(kind, "note", text)

    faulted_nodes = {fault.node for fault in run.faults}
    unexplained = [availability for availability in run.availability if availability.node not in faulted_nodes]
    for text in result_notes.read_outage_texts(unexplained, run.outcome.reads_ok > 0, names):
        yield Remark("node not serving", "note", text, weight=NoteWeight.OBSERVATION)
    if text := result_notes.unfollowed_redirects_note(run):
        yield Remark("redirected", "note", text, weight=NoteWeight.OBSERVATION)
    yield from busy_applying_remarks(run, names)


def pace_remarks(results: Sequence[ScenarioResult], labels: Sequence[str] = ()) -> Iterator[Remark]:
    """Yield a note if think time or a fixed rate has set a throughput. The capacity search takes a single scenario."""
    labels = labels or [result.name for result in results]
    if text := pace_text(results, labels):
        advice = _pace_advice(results[0]) if len(results) == 1 else ""
        yield Remark(THINK_TIME, "note", text, advice)


def _pace_advice(run: ScenarioResult) -> str:
    """Return the advice on a throughput that the load's own pace has set.

    A user who times a fixed number of writes wants them without think time, and not a search for the highest rate.
    """
    if run.count is not None and run.rate is None and run.catalogue_name in _PACED_WRITE_SCENARIOS:
        return f"`--scenario write-stress-10u --users {run.users}` has none"
    return CAPACITY_ADVICE


def redirect_remarks(results: Sequence[ScenarioResult]) -> Iterator[Remark]:
    """Yield one note on the locustfile runs with many redirects, as when requests for the leader go to followers."""
    runs = []
    for result in results:
        runs += [run for run in runs_in(result) if _is_often_redirected_locustfile(run)]
    if not runs:
        return
    redirected = sum(run.outcome.redirected for run in runs)
    requests = sum(run.outcome.requests for run in runs)
    would_reads_help = any(not run.is_load_of_rounds and run.reads is not ReadRouting.LEADER for run in runs)
    advice = "--reads leader sends the locustfile's users to the leader" if would_reads_help else ""
    where = ", ".join(dict.fromkeys(run.catalogue_name for run in runs)) if len(results) > 1 else ""
    yield Remark("redirected", "note", f"{redirected:,} of {requests:,} requests were redirected", advice, where=where)


def _is_often_redirected_locustfile(run: ScenarioResult) -> bool:
    # `named` holds a locustfile's requests by name, such as "GET /config". It is empty for any other run.
    return bool(run.outcome.named) and run.outcome.redirected > _MAX_REDIRECTED_SHARE * run.outcome.requests


def node_timing_remarks(run: ScenarioResult) -> Iterator[Remark]:
    if text := node_timings_note(run):
        yield Remark("node timings", "note", text, weight=NoteWeight.BACKGROUND)


def busy_applying_remarks(run: ScenarioResult, names: NodeNames) -> Iterator[Remark]:
    if text := busy_applying_note(run, names):
        yield Remark("node timings", "note", text, weight=NoteWeight.OBSERVATION)


def changed_load_remarks(run: ScenarioResult) -> Iterator[Remark]:
    if text := result_notes.changed_load_note(run):
        yield Remark("not comparable", "note", text)
