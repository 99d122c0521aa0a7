"""What to do about each kind of warning or note. A kind is a word of the manual's glossary."""

from __future__ import annotations

import shlex
from pathlib import Path

from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.core.errors import EXIT_DATA_LOSS
from confman_tui.history.finding import Finding
from confman_tui.history.statement import StatementKind
from confman_tui.results.model import ScenarioResult
from confman_tui.results.verdict import label_of
from confman_tui.settings.options.results import DEFAULT_OUTPUT_DIR
from confman_tui.settings.setting import PROGRAM, REPORT
from confman_tui.storage.runs.run_folder import RUNS_FOLDER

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
    "two leaders": _KEEP_THE_RUN,
    "unwritten value": _KEEP_THE_RUN,
    "counters": _KEEP_THE_RUN,
    "watches": _KEEP_THE_RUN,
    "leases": _KEEP_THE_RUN,
    "history": "run for less time to keep the whole history",
    "threshold failed": "look at the graphs of the run's report",
    "threshold without data": "choose a scenario that has such requests or elections",
    "generator-bound": "add --workers, or use an idle machine",
    "not steady": "add --warmup if it climbed; if it fell, try `confman-tui sweep`",
    "never sent": "lower --rate, or add --users",
    "throttled": "raise the rate limit, or lower --rate",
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
    "limit not found": "raise --max-rate",
    "no leader": "start a majority of the voters",
    "end state": _RUN_STATUS,
    "alarms": "free space in the cluster, and disarm the alarm",
    "node crashed": "read the node's log in the run's folder",
    "fsync not tested": "keep the node's data in {dir}, in files that you may change",
    "unsynced data": "add --lose-unsynced",
    "node data": "read the nodes' files with the store's own tools",
    "write downtime": "compare it with the election timeout",
    "write downtime over the limit": "lower the election timeout, or raise --max-unavailable",
    "downtime limit not checked": "run it again with more users, or on an idle machine",
    "node did not come back": "read the node's log; raise --wait for a slow start",
    "ended with a node down": "bring the node back before the run ends",
    "fault not injected": "check the quorum, and run the fault's command by hand",
    "kill was graceful": "make --kill-cmd send SIGKILL",
    "fault lasted too long": "keep this program running, and make the command that undoes the fault quick",
    "node returned early": "turn its supervisor off for the run",
    "faults": _RUN_STATUS,
    "halted": _RUN_STATUS,
    "no round checked": "run it again with more users, or on an idle machine",
    "rounds not checked": "run it again with more users, or on an idle machine",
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
    "patterns not tried": "remove the cause, or try them alone with --pattern",
    "verdict": _RUN_STATUS,
}
_ADVICE_BY_PROMISE: dict[object, str] = {
    True: _KEEP_THE_RUN,
    None: "if the store promises linearizable reads, report it with the evidence",
}
"""For stale reads, by whether the system promises none. Where it does, or where only a plug-in knows its reads, there
is no stricter consistency to choose."""
KINDS = tuple(_ADVICE)
_KIND_BY_STATEMENT: dict[str, str] = {StatementKind.NO_SUCCESS: "no request succeeded"}
"""For the findings whose short form has counts in it."""


def kind_and_advice(finding: Finding) -> tuple[str, str]:
    """Return the glossary's word for the finding, with its advice; the general kind ``verdict`` if it has no other."""
    is_loss = finding.check == DURABILITY and finding.exit_code == EXIT_DATA_LOSS
    of_statement = "lost writes" if is_loss else _KIND_BY_STATEMENT.get(finding.kind, "")
    kind = next((word for word in (of_statement, label_of(finding.brief), finding.check) if word in _ADVICE), "verdict")
    if finding.kind == StatementKind.READS and kind != finding.check:
        return kind, _ADVICE_BY_PROMISE.get(finding.statements[0].values.get("promised"), _ADVICE[kind])
    return kind, _ADVICE[kind]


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
