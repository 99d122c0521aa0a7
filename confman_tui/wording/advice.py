"""The advice on a finding: that of its first statement, unless something else in its run explains it."""

from collections.abc import Sequence
from dataclasses import replace
from functools import cache

from msgspec import structs

from confman_tui.checks.crashes import NodeCrashed
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.checks.durability.finding import WritesReadBack
from confman_tui.clients.failure_causes import Cause
from confman_tui.core.errors import EXIT_CRASH, EXIT_DATA_LOSS, FAILURES_OF_NODES, Reason
from confman_tui.faults.unsynced_report import DemoWithoutFsync
from confman_tui.findings.advice import ON_FAILED_RUN, ON_UNLIKE_RUNS, Advice, AdviceContext, look_at
from confman_tui.findings.example import Example, ExampleKind
from confman_tui.findings.finding import Finding
from confman_tui.findings.statement import Quote
from confman_tui.results.model import ScenarioResult
from confman_tui.results.tree import ran_own_cluster
from confman_tui.results.verdict import label_of
from confman_tui.settings.command_table import BENCH, DRILL, SUBCOMMANDS
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.settings.options import BY_FLAG
from confman_tui.wording.examples import WHERE_TO_LOOK
from confman_tui.wording.kinds import all_kinds, read_statement

ON_ANY_REASON = Advice("verdict")
ON_MESSAGES = (
    Advice(Reason.ABORTED),
    Advice(Reason.OWN_BUG, "report it, with the file of its traceback"),
    Advice(Reason.FILES_NOT_WRITTEN, "free some space, or choose another --output-dir"),
    Advice(Reason.LIMIT_NOT_FOUND, "raise --max-rate if that ended the search, and search again"),
    Advice(Reason.NO_LEADER, "if none leads now, start a majority of the voters; else read the nodes' logs"),
    Advice(Reason.LEADER_NOT_LISTED, "list every member in --nodes"),
    Advice(Reason.POLLS_REFUSED, "check the credentials, and the rate limit for this client"),
    Advice("alarms", "free space in the cluster, and disarm the alarm"),
    Advice.to_look_at_nodes("end state"),
    Advice(Reason.UNPLANNED_INCIDENT, "run it again on an idle machine"),
    Advice("no results", "wait for the run, or run it again"),
    Advice("history", "run it again, and keep all files of its folder"),
    ON_FAILED_RUN,
    ON_UNLIKE_RUNS,
)
"""For the reasons and checks that no kind of statement has."""
_ON_WRITES = {
    ExampleKind.DIVERGED: WritesReadBack.if_diverged,
    ExampleKind.PHANTOM: WritesReadBack.if_phantom,
    ExampleKind.LATE_PHANTOM: WritesReadBack.if_phantom,
}


def takes_flag(run: ScenarioResult, flag: str) -> bool:
    """Return whether the command that repeats the run accepts the flag. Older runs have saved no such command."""
    command = next((word for word in run.reproduce[1:2] if word in SUBCOMMANDS), None)
    return (command or (DRILL if run.is_load_of_rounds else BENCH)) in BY_FLAG[flag].commands


def context_of(runs: Sequence[ScenarioResult], report_command: str = "") -> AdviceContext:
    """Return what the advice on a finding of these runs is fitted to."""
    faults = [fault for run in runs for fault in run.faults]
    verifications = [run.verification for run in runs if run.verification is not None]
    return structs.replace(
        _context_of_load(runs),
        report_command=report_command,
        is_own_cluster=any(map(ran_own_cluster, runs)),
        had_incident=any(run.outages or run.elections or run.faults for run in runs),
        had_fault=any(not fault.not_done for fault in faults),
        had_fault_command=any(fault.command is not None for fault in faults),
        has_lasting_fault=any(map(_has_lasting_fault, runs)),
        has_failed_without_fsync=any(map(_has_failed_without_fsync, runs)),
        has_lost_writes=any(verification.lost for verification in verifications),
        has_unread_nodes=any(verification.without for verification in verifications),
    )


def _context_of_load(runs: Sequence[ScenarioResult]) -> AdviceContext:
    return AdviceContext(
        flags=frozenset(word.partition("=")[0] for run in runs for word in run.reproduce if word.startswith("--")),
        takes_warmup=all(takes_flag(run, "--warmup") for run in runs),
        had_warmup=any(run.warmup_s for run in runs),
        had_probe_interval=any(run.watch and run.watch.pace.probe_s for run in runs),
        had_rate=any(run.rate for run in runs),
        was_rate_given=bool(runs) and all(run.rate is not None and not run.is_trial for run in runs),
        was_generator_bound=any(run.generator_bound for run in runs),
        had_too_much_load=any(map(_had_too_much_load, runs)),
        was_stopped_by_program=any(run.caveat for run in runs),
    )


def advice_on_finding(finding: Finding, context: AdviceContext) -> Advice:
    """Return the advice of the finding's first statement, with another text if its run offers a better explanation.

    - The demo cluster failed under ``--lose-unsynced`` without ``--demo-fsync``. That is expected, so nobody should be
      sent to look for a bug in the store.
    - Data was lost, or reads broke the system's promise, and the finding's example has a *clue*, such as a write that a
      node acknowledged while it was cut off. The clue says more exactly where to look.
    - A fault was never undone, which explains a warning such as a node that could not be read.
    - This program started the cluster itself. It has ended, so advice such as to run ``status`` can't be followed.
    """
    advice = _own_advice(finding, context)
    is_of_nodes = finding.exit_code in FAILURES_OF_NODES or finding.kind == NodeCrashed.kind
    if is_of_nodes and context.has_failed_without_fsync:
        return replace(advice, text="add --demo-fsync: without it, the demo cluster does not survive --lose-unsynced")
    if finding.exit_code == EXIT_DATA_LOSS or advice.is_on_broken_promise:
        advice = _fitted_to_clue(advice, finding.example)
    if advice.follows_from_fault and context.has_lasting_fault:
        return replace(advice, text="undo the injected fault before the run ends")
    if advice.on_own_cluster and context.is_own_cluster:
        return replace(advice, text=advice.on_own_cluster)
    return advice


def all_advice() -> list[Advice]:
    of_statements = (advice for kind in all_kinds().values() for advice in kind.all_advice() if advice.text)
    return list(dict.fromkeys((*of_statements, *ON_MESSAGES)))


def _fitted_to_clue(advice: Advice, example: Example | None) -> Advice:
    if example is None or example.clue is None:
        return advice
    return replace(advice, text=look_at(WHERE_TO_LOOK[example.clue.kind]))


def _own_advice(finding: Finding, context: AdviceContext) -> Advice:
    statement = read_statement(finding.statements[0]) if finding.statements else None
    if statement is None:
        return _general_advice(finding) or ON_ANY_REASON
    advice = statement.advice_on(context)
    if not isinstance(statement, Quote):
        return advice
    advice = _general_advice(finding) or advice
    return replace(advice, text=statement.advice) if statement.advice else advice


def _general_advice(finding: Finding) -> Advice | None:
    """Return what holds for the finding's reason or check, whatever the cause. No more is known of a finding that was
    saved as text, as in an experiment's sample, or whose statements are of an unknown kind."""
    if finding.check == DURABILITY and finding.exit_code == EXIT_DATA_LOSS:
        kind = ExampleKind.LOST if finding.example is None else finding.example.kind
        return _ON_WRITES.get(kind, WritesReadBack.if_lost)
    by_label = _general_advice_by_label()
    if finding.exit_code == EXIT_CRASH:
        return by_label[Reason.OWN_BUG]
    return by_label.get(label_of(finding.brief, finding.bottleneck)) or by_label.get(finding.check)


@cache
def _general_advice_by_label() -> dict[str, Advice]:
    return {advice.label: advice for advice in all_advice() if advice.is_general}


def _had_too_much_load(run: ScenarioResult) -> bool:
    return bool(run.generator_bound or run.outcome.not_started or run.outcome.failures_by_cause.get(Cause.THROTTLED))


def _has_failed_without_fsync(run: ScenarioResult) -> bool:
    statements = (statement for finding in run.findings for statement in finding.statements)
    return any(statement.kind == DemoWithoutFsync.kind for statement in statements)


def _has_lasting_fault(run: ScenarioResult) -> bool:
    latest_by_node = {fault.node: fault for fault in run.faults if not fault.not_done}
    return any(fault.kind in ALL_FAULTS and fault.returned_early_s is None for fault in latest_by_node.values())
