"""The advice on a page, and the commands on saved runs that a page names."""

import shlex
from collections.abc import Sequence
from pathlib import Path

from confman_tui.core.paths import RUNS_FOLDER
from confman_tui.findings.finding import Finding
from confman_tui.results.model import ScenarioResult
from confman_tui.settings.command_table import REPORT
from confman_tui.settings.options.results import DEFAULT_OUTPUT_DIR
from confman_tui.settings.setting import PROGRAM
from confman_tui.wording.advice import advice_on_finding, context_of


def kind_and_advice(finding: Finding, runs: Sequence[ScenarioResult] = ()) -> tuple[str, str]:
    """Return the glossary's word for the finding, with the advice that fits the ``runs`` that have it."""
    is_of_saved_run = len(runs) == 1 and runs[0].run_id
    context = context_of(runs, report_command(runs[0]) if is_of_saved_run else "")
    advice = advice_on_finding(finding, context)
    return advice.label, advice.text


def advice_for_run(finding: Finding, run: ScenarioResult | None) -> str:
    _, advice = kind_and_advice(finding, [] if run is None else [run])
    return advice


def command_line(*words: str, output_dir: Path) -> str:
    """Return a command of this program on the saved runs in this folder."""
    flags = [] if output_dir == Path(DEFAULT_OUTPUT_DIR) else [f"--output-dir={output_dir}"]
    return shlex.join([PROGRAM, *words, *flags])


def report_command(run: ScenarioResult) -> str:
    folder = min((Path(file).parent for file in run.files), key=lambda path: len(path.parts), default=None)
    if folder is not None and folder.parent.name == RUNS_FOLDER:
        folder = folder.parents[1]
    return command_line(REPORT, run.run_id, output_dir=folder or Path(DEFAULT_OUTPUT_DIR))
