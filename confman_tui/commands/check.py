"""``confman-tui check RUN|FILE`` and ``confman-tui export RUN --format history``."""

import json
import os
import sys
from collections.abc import Iterator
from functools import partial
from itertools import chain
from pathlib import Path

from msgspec.structs import replace

from confman_tui import __version__
from confman_tui.checks.durability.read_back import read_back_keys
from confman_tui.checks.durability.rules import KeyState
from confman_tui.checks.linearizability import check_linearizable
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.errors import EXIT_OK, UsageError
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.encoding import NotUtf8Error
from confman_tui.core.text.numbers import counted
from confman_tui.findings.finding import Finding
from confman_tui.history.jepsen import MAX_LINE_BYTES, MalformedHistoryError, ParsedHistory, jepsen_lines
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import BEHIND, READ_BACK, Kind, Operation
from confman_tui.presentation.building.headline import badge_of, subject_of
from confman_tui.presentation.building.remarks import finding_remarks
from confman_tui.presentation.page import Badge, Headline
from confman_tui.presentation.renderers.plain_text import head_lines, remark_lines
from confman_tui.presentation.tables.terminal import MAX_TABLE_WIDTH, PLAIN, terminal_of
from confman_tui.results.formatting import to_json
from confman_tui.results.reasons.after_runs import RunDidNotPass, run_itself_text
from confman_tui.results.verdict import Verdict, reasons_of, verdict_of_reasons
from confman_tui.settings import Settings
from confman_tui.storage.files.history_file import read_history
from confman_tui.storage.files.output_folder import os_error_text, replacing
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.storage.saved_checks import RUN_CHECK, check_saved, saved_node_names
from confman_tui.wording.finding_text import worded

_STDIO_ARGUMENT = "-"
_JSON_SAFE_MASK = (1 << 53) - 1
"""Hashes of written values are masked to 53 bits, so that every JSON parser reads them exactly."""


def run_check(settings: Settings) -> tuple[str, int]:
    """Check a saved run or a history file; return the text for stdout and the exit code. Raises UsageError."""
    if len(settings.words) != 1:
        raise UsageError("check takes one saved run (an ID, latest or a directory) or one history file")
    word = settings.words[0]
    checked, names = _check_run_or_file(word, RunStore(settings.output_dir))
    verdict = verdict_of_reasons(reasons_of(finding for findings in checked.values() for finding in findings))
    if settings.json:
        rows = [
            {"source": name, **to_json(worded(finding))} for name, findings in checked.items() for finding in findings
        ]
        document = {"version": __version__, "state": verdict.state, "exit_code": verdict.exit_code, "findings": rows}
        return json.dumps(document, indent=2), verdict.exit_code
    return _check_text(checked, names, verdict), verdict.exit_code


def _check_text(checked: dict[str, list[Finding]], names: dict[str, NodeNames], verdict: Verdict) -> str:
    """Return the verdict with the number of checks, and then the findings of each run or file."""
    terminal = terminal_of(sys.stdout) or PLAIN
    width = min(terminal.width, MAX_TABLE_WIDTH)
    lines = [*head_lines(_headline([*chain.from_iterable(checked.values())], verdict), width), []]
    for name, findings in checked.items():
        remarks = finding_remarks(findings, names.get(name, NO_NAMES))
        lines += [[(one_line(name, 300), "plain")], *remark_lines(remarks, width)]
    return terminal.render(lines)


def _headline(findings: list[Finding], verdict: Verdict) -> Headline:
    checks = [finding.check for finding in findings if finding.check != RUN_CHECK]
    notes = (RunDidNotPass.read(finding.statements[0]) for finding in findings if finding.check == RUN_CHECK)
    note = next(notes, None)
    if note is None or verdict.exit_code:
        return Headline(badge_of(verdict), subject_of(verdict, counted(len(checks), "check")))
    passed = f"checked again without a failure: {', '.join(dict.fromkeys(checks))}"
    return Headline(Badge("▲", run_itself_text(note.exit_code), "warn"), passed)


def _check_run_or_file(argument: str, store: RunStore) -> tuple[dict[str, list[Finding]], dict[str, NodeNames]]:
    """Return the findings and the nodes' names, both by run ID or file name."""
    # unlike those of Path, these functions raise nothing for a name that is too long or not accessible
    exists = os.path.exists
    is_folder = os.path.isdir
    if argument == _STDIO_ARGUMENT or (
        not is_folder(argument) and (exists(argument) or "/" in argument or argument.endswith((".jsonl", ".json")))
    ):
        return {argument: [check_linearizable(_parse_history_file(argument))]}, {}
    run = store.find(argument)
    return check_saved(store, run), saved_node_names(store, run)


def _parse_history_file(argument: str) -> ParsedHistory:
    name = one_line(argument, 300)
    try:
        with os.fdopen(os.dup(0), "rb") if argument == _STDIO_ARGUMENT else Path(argument).open("rb") as file:
            parsed = ParsedHistory(iter(partial(file.readline, MAX_LINE_BYTES + 1), b""))
    except OSError as error:
        raise UsageError(f"{name} can't be read: {os_error_text(error)}") from None
    except NotUtf8Error as error:
        raise UsageError(f"{name} {error}") from None
    except MalformedHistoryError as error:
        raise UsageError(f"{name}, {one_line(str(error), 400)}") from None
    if not parsed.registers:
        raise UsageError(f"{name}, line 1: no operations; a history has one JSON object a line")
    return parsed


def export_history(settings: Settings) -> tuple[str, int]:
    """Export a run's history in Jepsen's format; return the text for stdout and the exit code. Raises UsageError."""
    if len(settings.words) != 1:
        raise UsageError("export takes one saved run: an ID, latest or a directory")
    run = RunStore(settings.output_dir).find(settings.words[0])
    if run.manifest.kind.is_parent:
        raise UsageError(f"{run.id} has no history of its own: name a step that `confman-tui runs show` lists for it")
    saved = read_history(run.folder)
    # a register with some of its writes missing would not be linearizable
    operations = [one for one in _as_register_operations(saved.history.log) if one.namespace not in saved.truncated]
    if not operations:
        why = "its history was truncated" if saved.truncated else "it wrote no keys, and --check-reads was off"
        raise UsageError(f"{run.id} has no register operations to export: {why}")
    if saved.truncated:
        left_out = one_line(", ".join(sorted(saved.truncated)), 300)
        sys.stderr.write(f"confman-tui: the history was truncated, so the export lacks {left_out}\n")
    if settings.output is None or settings.output == Path(_STDIO_ARGUMENT):
        return "\n".join(jepsen_lines(operations)), EXIT_OK
    with replacing(settings.output) as stream:
        stream.writelines(f"{line}\n" for line in jepsen_lines(operations))
    return f"history: {settings.output}", EXIT_OK


def _as_register_operations(log: OperationLog) -> Iterator[Operation]:
    """Yield the log as register operations. Each key or counter is a register; its final value becomes a read."""
    yield from log.of_kinds(Kind.REGISTER_READ, Kind.REGISTER_WRITE)
    yield from log.of_kinds(Kind.CAS)
    for listing in log.of_kinds(Kind.LIST):
        finals = {read.key: read.value for read in log.of_kinds(Kind.GET, namespace=listing.namespace)}
        for key in sorted({swap.key for swap in log.of_kinds(Kind.CAS, namespace=listing.namespace)}):
            yield replace(listing, kind=Kind.REGISTER_READ, key=key, value=finals.get(key, 0))
    for write in log.of_kinds(Kind.SEED, *READ_BACK):
        yield replace(write, kind=Kind.REGISTER_WRITE, value=write.value & _JSON_SAFE_MASK)
    for wanted, reads in read_back_keys(log):
        for read in reads:
            # Here ``revision`` holds flags. A read from nodes that had not caught up proves nothing.
            if read.ok and not read.revision & BEHIND:
                # a key that still has its seeded value is in its initial state
                value = 0 if wanted.classify(read.value) is KeyState.NOTHING else read.value & _JSON_SAFE_MASK
                yield replace(read, kind=Kind.REGISTER_READ, value=value)
