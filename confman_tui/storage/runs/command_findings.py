"""Saves what a command has found outside its runs, in the ``run.json`` of the last of them."""

from pathlib import Path

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import RUNS_FOLDER
from confman_tui.results.command import CommandResult, saved_id_of_part
from confman_tui.results.manifest import CommandInfo, verdict_fields
from confman_tui.results.reasons.own_findings import unsaved_file_finding
from confman_tui.storage.runs.manifest_file import read_manifest, write_manifest
from confman_tui.wording.finding_text import worded


def save_command_findings(output_dir: Path, command: CommandResult) -> CommandResult:
    """Save the command's own findings, if it has any. Return the command, with a finding if that failed."""
    findings = command.findings_outside_parts
    saved_parts = list(filter(saved_id_of_part, command.parts))
    if not (findings and saved_parts):
        return command
    with_last_part = CommandResult((saved_parts[-1],), tuple(findings))
    folder = output_dir / RUNS_FOLDER / saved_id_of_part(saved_parts[-1])
    info = CommandInfo(findings=tuple(map(worded, findings)), **verdict_fields(with_last_part.verdict))
    try:
        if folder.exists():  # the user may have removed the run
            write_manifest(folder, msgspec.structs.replace(read_manifest(folder), command=info))
    except ResultsError as error:
        return command.with_finding(unsaved_file_finding(str(error)))
    return command
