"""Saves the result of a scenario's run."""

from collections.abc import Callable, Sequence
from dataclasses import replace

from confman_tui.results.model import ScenarioResult
from confman_tui.results.reasons.own_findings import unsaved_file_finding
from confman_tui.results.statistics.repeats import repeated
from confman_tui.session.events import Level
from confman_tui.session.saving.write_errors import WriteErrors
from confman_tui.storage.runs.writer import ResultWriter


class ResultSaver:
    """Writes a result to two places: the run's own folder, and the output folder, where it is "published" as the
    scenario's latest result. ``step_stem`` is the base name of a step's files there, and empty for any other run."""

    def __init__(
        self, writer: ResultWriter, errors: WriteErrors, step_stem: str, notify: Callable[[Level, str], None]
    ) -> None:
        self._writer = writer
        self._errors = errors
        self._step_stem = step_stem
        self._notify = notify

    def save(
        self,
        result: ScenarioResult,
        earlier: Sequence[ScenarioResult] = (),
        compare: Callable[[ScenarioResult], ScenarioResult] = lambda result: result,
    ) -> ScenarioResult:
        """Return what was published: the result merged with its ``earlier`` repeats and passed through ``compare``,
        with the names of its files. A file that can't be written is a finding."""
        folder = self._writer.folder
        result = replace(result, run_id=folder.id if folder is not None else "")
        for _ in range(2):  # after an error, the verdict in the other files must say that one is missing
            errors = tuple(self._errors.messages)
            this_repeat = replace(result, findings=(*result.findings, *map(unsaved_file_finding, errors)))
            all_repeats = compare(repeated([*earlier, this_repeat]))
            self._writer.save_scenario(this_repeat if earlier else all_repeats)
            all_repeats = self._writer.publish_scenario(all_repeats, self._step_stem)
            has_new_errors = len(self._errors.messages) != len(errors)
            if not has_new_errors:
                break
        if result.outcome.invalid:
            scenario = result.scenario or result.name
            self._notify(Level.ERROR, f"{scenario}: the results are invalid: {result.outcome.invalid}")
        return all_repeats
