"""What to do about each kind of warning or note. A kind is a word of the manual's glossary."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.checks.reads.finding import MAX_CHECKED_READS
from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_THRESHOLD, FAILURES_OF_NODES, Reason
from confman_tui.history.finding import Finding
from confman_tui.history.statement import StatementKind
from confman_tui.load.run_model import Cause
from confman_tui.presentation.tables.result_notes import ran_own_cluster
from confman_tui.results.model import ScenarioResult
from confman_tui.results.verdict import label_of
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.settings.options.results import DEFAULT_OUTPUT_DIR
from confman_tui.settings.setting import PROGRAM, REPORT
from confman_tui.storage.runs.run_folder import RUNS_FOLDER

_KEEP_THE_RUN = "keep the run's folder, and report it with the evidence"
_RUN_STATUS = "run `confman-tui status`, and read the nodes' logs"
_STRICTER_READS = "where clients need the newest value, use reads that the system promises to be linearizable"
_SEE_THE_ROUNDS = "remove the cause that each round names"
_MORE_WRITES = f"{_SEE_THE_ROUNDS}; too few writes need more users"
_SEARCH_AGAIN = "remove what ended the search, and search again"
_ADVICE = {
    "lost writes": "keep the run's folder: _lost.csv has the keys",
    "refused writes present": "keep the run's folder: _lost.csv has the keys",
    "writes not checked": "bring the nodes back, or raise --wait",
    "durability": "check that every node is up and has caught up",
    "stale reads": _STRICTER_READS,
    "not linearizable": _STRICTER_READS,
    "reads": "run for longer, so that there are enough reads to check",
    "linearizability": "keep the history file, and report it with the evidence",
    "two leaders": _KEEP_THE_RUN,
    "unwritten value": _KEEP_THE_RUN,
    "counters": _KEEP_THE_RUN,
    "watches": _KEEP_THE_RUN,
    "leases": _KEEP_THE_RUN,
    "history": "run for less time to keep the whole history",
    "threshold failed": "look at the graphs of the run's report",
    "threshold without data": "choose a scenario that has such requests or elections",
    "generator-bound": "add --workers, or use an idle machine",
    "not steady": "look at the graphs of the run's report for when it fell",
    "never sent": "lower --rate, or add --users",
    "throttled": "raise the rate limit for this client",
    "denied": "renew the credentials, with access to bench-",
    "plug-in error": "fix the method that it names",
    "locustfile": "fix the locustfile, or set a threshold on failures",
    "stats reset ignored": "leave the first seconds out with --warmup",
    "no request succeeded": _RUN_STATUS,
    "failed requests": "look up their cause, and read the nodes' logs",
    "stopped early": "run it again to its end",
    "stopped in warm-up": "let it run past the warm-up",
    "interrupted": "run it again to its end",
    "aborted": "run it again to its end",
    "results invalid": "read the worker's output, and run it again",
    "files not written": "free some space, or choose another --output-dir",
    "no rate sustained": "start lower with --rate, or relax --threshold",
    "limit not found": _SEARCH_AGAIN,
    "no leader": "start a majority of the voters",
    "end state": _RUN_STATUS,
    "alarms": "free space in the cluster, and disarm the alarm",
    "node crashed": "read the node's log in the run's folder",
    "fsync not tested": "keep the node's data in {dir}, in files that you may change",
    "unsynced data": "add --lose-unsynced",
    "node data": "read the nodes' files with the store's own tools",
    "write downtime": "compare it with the election timeout",
    "write downtime over the limit": "lower the election timeout, or raise --max-unavailable",
    "downtime limit not checked": _MORE_WRITES,
    "node did not come back": "read the node's log; raise --wait for a slow start",
    "ended with a node down": "bring the node back before the run ends",
    "fault not injected": "remove the cause that it names, and run it again",
    "kill was graceful": "make --kill-cmd send SIGKILL",
    "fault lasted too long": "keep this program running, and make the command that undoes the fault quick",
    "node returned early": "turn its supervisor off for the run",
    "faults": _RUN_STATUS,
    "halted": _RUN_STATUS,
    "no round checked": _MORE_WRITES,
    "rounds not checked": _MORE_WRITES,
    "unplanned incident": "run it again on an idle machine",
    "not observed": "run it again from a machine that stays awake and connected",
    "writes did not resume": _RUN_STATUS,
    "keys expired": "use a mount or prefix whose keys outlast the run",
    "claim lost": "find out whether the cluster was restored, or keys that begin with bench- were deleted",
    "keys removed": "use another tier than other runs on this cluster",
    "no results": "wait for the run, or run it again",
    "failed": "see why with `confman-tui runs show`, and a failed run's ID",
    "node out of service": "read that node's log for those seconds",
    "keys left behind": "check the credentials' right to delete, and run `confman-tui clean`",
    "late check cut short": "let the program end by itself, with every node up",
    "not comparable": "run both sides with the same settings",
    "no trial counted": "see why with `confman-tui runs show`, and a trial's ID",
    "patterns not tried": "hunt again without that cause; --pattern tries only these",
    "verdict": _RUN_STATUS,
}
_ADVICE_BY_PROMISE: dict[object, str] = {
    True: _KEEP_THE_RUN,
    None: "if the store promises linearizable reads, report it with the evidence",
}
"""For stale reads, by whether the system promises none. Where it does, or where only a plug-in knows its reads, there
are no stricter reads to choose."""
KINDS = tuple(_ADVICE)
_KIND_BY_STATEMENT: dict[str, str] = {StatementKind.NO_SUCCESS: "no request succeeded"}
"""For the findings whose short form has counts in it."""
_CAUSED_BY_A_LASTING_FAULT = ("writes not checked", "durability", "writes did not resume", "no request succeeded")
Runs = Sequence[ScenarioResult]


def kind_and_advice(finding: Finding, runs: Runs = ()) -> tuple[str, str]:
    """Return the glossary's word for the finding, with its advice; the general kind ``verdict`` if it has no other. The
    advice fits the ``runs`` that have the finding: their flags, their faults and their other findings."""
    is_loss = finding.check == DURABILITY and finding.exit_code == EXIT_DATA_LOSS
    of_statement = "lost writes" if is_loss else _KIND_BY_STATEMENT.get(finding.kind, "")
    kind = next((word for word in (of_statement, label_of(finding.brief), finding.check) if word in _ADVICE), "verdict")
    if finding.kind == StatementKind.FAULT_CUT_SHORT:
        return kind, "read the other nodes' logs for why they did not take over"
    if kind in _CAUSED_BY_A_LASTING_FAULT and any(map(_has_lasting_fault, runs)):
        return kind, "undo the injected fault before the run ends"
    advice = _ADVICE[kind]
    if kind in _FITTED_ADVICE:
        advice = _FITTED_ADVICE[kind](finding, runs) or advice
    if advice == _RUN_STATUS and any(map(ran_own_cluster, runs)):
        advice = "read the nodes' logs in the run's folder"  # `status` can't reach a cluster that has ended
    return kind, advice


def advice_for_run(finding: Finding, run: ScenarioResult | None) -> str:
    """Return advice that is better than that on the finding's kind; empty if there is none."""
    if run is None:
        return ""
    is_of_nodes = finding.exit_code in FAILURES_OF_NODES or finding.word == Reason.NODE_CRASHED
    if is_of_nodes and _has_failed_without_fsync(run):
        return "add --demo-fsync: without it, the demo cluster does not survive --lose-unsynced"
    if finding.word == Reason.STOPPED_EARLY and run.caveat:
        return "remove the cause that the note names, or run for less time"
    if finding.word == Reason.THRESHOLD_FAILED and run.run_id:
        return f"look at the graphs of `{report_command(run)}`"
    return ""


def _has_failed_without_fsync(run: ScenarioResult) -> bool:
    statements = (statement for finding in run.findings for statement in finding.statements)
    return any(statement.kind == StatementKind.DEMO_WITHOUT_FSYNC for statement in statements)


def _has_lasting_fault(run: ScenarioResult) -> bool:
    latest_by_node = {fault.node: fault for fault in run.faults if not fault.not_done}
    return any(fault.kind in ALL_FAULTS and fault.returned_early_s is None for fault in latest_by_node.values())


def _values_of(finding: Finding) -> Mapping[str, Any]:
    return finding.statements[0].values if finding.statements else {}


def _on_stale_reads(finding: Finding, runs: Runs) -> str:
    return _ADVICE_BY_PROMISE.get(_values_of(finding).get("promised", False), "")


def _on_undecided_reads(finding: Finding, runs: Runs) -> str:
    values = _values_of(finding)
    has_too_many = values.get("enough") or values.get("reads", 0) + values.get("refused", 0) >= MAX_CHECKED_READS
    return "run for less time, so that all reads can be checked" if has_too_many else ""


def _on_history_file(finding: Finding, runs: Runs) -> str:
    return "check a shorter history" if "undecided" in _values_of(finding) else ""


def _on_generator_limit(finding: Finding, runs: Runs) -> str:
    if remedy := _values_of(finding).get("advice"):
        return f"try {remedy}"
    has_workers = any(run.generator is not None and run.generator.worker_cpu for run in runs)
    return "use more workers, or an idle machine" if has_workers else ""


def _warmup_advice(runs: Runs) -> str:
    return "a longer --warmup" if any(run.warmup_s for run in runs) else "--warmup"


def _on_trend(finding: Finding, runs: Runs) -> str:
    values = _values_of(finding)
    if values.get("last_rps", 0) > values.get("first_rps", 0):
        return f"leave the climb out with {_warmup_advice(runs)}"
    if any(run.generator_bound for run in runs):
        return "remove the generator's limit first"
    return "measure with a workload that adds no keys" if values.get("piled_up_keys") else ""


def _on_stats_reset(finding: Finding, runs: Runs) -> str:
    return f"leave the first seconds out with {_warmup_advice(runs)}"


def _on_throttling(finding: Finding, runs: Runs) -> str:
    if runs and all(run.rate is not None and not run.is_trial for run in runs):
        return "raise the rate limit, or lower --rate"
    return ""


def _on_missed_fault(finding: Finding, runs: Runs) -> str:
    has_command = any(fault.command is not None for run in runs for fault in run.faults)
    return "check the quorum, and run the fault's command by hand" if has_command else ""


def _on_unchecked_rounds(finding: Finding, runs: Runs) -> str:
    """Advise more load only where nothing else asks for less. In an open loop, more users would send no more."""
    if any(
        run.generator_bound or run.outcome.not_started or run.outcome.failures_by_cause.get(Cause.THROTTLED)
        for run in runs
    ):
        return _SEE_THE_ROUNDS
    return f"{_SEE_THE_ROUNDS}; too few writes need a higher --rate" if any(run.rate for run in runs) else ""


def _on_lost_claim(finding: Finding, runs: Runs) -> str:
    had_fault = any(not fault.not_done for run in runs for fault in run.faults)
    has_losses = any(run.verification is not None and run.verification.lost for run in runs)
    return "see to the lost writes first: the claim was written like them" if had_fault and has_losses else ""


def _on_no_rate(finding: Finding, runs: Runs) -> str:
    return "" if finding.exit_code == EXIT_THRESHOLD else _SEARCH_AGAIN


_FITTED_ADVICE: dict[str, Callable[[Finding, Runs], str]] = {
    "stale reads": _on_stale_reads,
    "not linearizable": _on_stale_reads,
    "reads": _on_undecided_reads,
    "linearizability": _on_history_file,
    "generator-bound": _on_generator_limit,
    "not steady": _on_trend,
    "stats reset ignored": _on_stats_reset,
    "throttled": _on_throttling,
    "fault not injected": _on_missed_fault,
    "downtime limit not checked": _on_unchecked_rounds,
    "no round checked": _on_unchecked_rounds,
    "rounds not checked": _on_unchecked_rounds,
    "no rate sustained": _on_no_rate,
    "claim lost": _on_lost_claim,
}
"""For the kinds whose advice depends on the result. Each function returns "" where the general advice fits."""


def advice_on(kind: str) -> str:
    return _ADVICE[kind]


def command_line(*words: str, output_dir: Path) -> str:
    """Return a command of this program on the saved runs in this folder."""
    flags = [] if output_dir == Path(DEFAULT_OUTPUT_DIR) else [f"--output-dir={output_dir}"]
    return shlex.join([PROGRAM, *words, *flags])


def report_command(run: ScenarioResult) -> str:
    """Return the command that writes the saved run's report."""
    folder = min((Path(file).parent for file in run.files), key=lambda path: len(path.parts), default=None)
    if folder is not None and folder.parent.name == RUNS_FOLDER:
        folder = folder.parents[1]
    return command_line(REPORT, run.run_id, output_dir=folder or Path(DEFAULT_OUTPUT_DIR))
