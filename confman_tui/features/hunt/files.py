"""A hunt's ``hunt.json``, which is also what ``--json`` prints."""

from pathlib import Path
from typing import Any

import msgspec

from confman_tui import __version__
from confman_tui.core.errors import ResultsError
from confman_tui.features.hunt.model import FORMAT_VERSION, Hunt
from confman_tui.features.hunt.result import HuntResult
from confman_tui.features.hunt.seen import SeenViolation
from confman_tui.features.hunt.words import answer_text
from confman_tui.results.formatting import to_json
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, from_json, read_json
from confman_tui.wording.finding_text import finding_text

FILE_NAME = "hunt.json"


def hunt_document(result: HuntResult) -> dict[str, Any]:
    verdict = result.verdict
    found = result.hunt.finding_trial
    return {
        "version": __version__,
        "answer": answer_text(result),
        "violation": result.kind and result.kind.value,
        "found_in_trial": found and found.number,
        "reproduce": list(result.reproduce) or None,
        "reproduce_needs": list(map(str, result.main.shown_trial.command_needs)) if result.main else [],
        "reproduce_runs": len(result.main.runs) if result.main else 0,
        "reproduce_failures": len(result.main.failed_runs) if result.main else 0,
        "checked_operations": result.checked_operations,
        "violations": [_seen_document(seen) for seen in result.all_seen],
        "state": str(verdict.state),
        "exit_code": verdict.exit_code,
        "reasons": [
            {"exit_code": reason.code, "word": reason.word, "text": finding_text(reason.finding)}
            for reason in verdict.reasons
        ],
        **to_json(result.hunt),
    }


def _seen_document(seen: SeenViolation) -> dict[str, Any]:
    trial = seen.shown_trial
    return {
        "kind": seen.kind.value,
        "text": finding_text(seen.violation.finding),
        "example": to_json(seen.violation.finding.example),
        "patterns": seen.patterns,
        "trial": trial.number,
        "run_id": trial.run_id,
        "reproduce": list(trial.command),
        "reproduce_runs": len(seen.runs),
        "reproduce_failures": len(seen.failed_runs),
    }


def read_hunt(folder: Path) -> Hunt:
    """Read the hunt in a run's folder. Raises ResultsError."""
    path = folder / FILE_NAME
    try:
        document = read_json(path)
        if document["format_version"] > FORMAT_VERSION:
            raise ResultsError(f"{path} is from a newer version of confman-tui; upgrade to open it")
        hunt = from_json(document, Hunt)
        if hunt.finding_trial is not None and HuntResult(hunt).violation is None:
            raise ValueError("no trial of the smallest setup has the violation")
    except INVALID_DOCUMENT_ERRORS as error:
        raise ResultsError(f"{path} is broken") from error
    return msgspec.structs.replace(hunt, run_id=folder.name)
