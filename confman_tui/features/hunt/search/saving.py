"""Keeps a hunt in the run history: one folder, which is the parent of its trials' runs."""

from pathlib import Path

from confman_tui.features.hunt.files import FILE_NAME, hunt_document
from confman_tui.features.hunt.model import TrialSetup, ViolationKind
from confman_tui.features.hunt.result import HuntResult
from confman_tui.features.hunt.search.plan import HuntPlan, workload_text
from confman_tui.features.hunt.words import NO_VIOLATION
from confman_tui.results.manifest import verdict_fields
from confman_tui.results.run_kind import RunKind
from confman_tui.session.fresh_cluster.parent_folder import ParentFolder
from confman_tui.storage.files.formats import write_json
from confman_tui.storage.files.output_folder import replacing


class HuntFolder(ParentFolder):
    """The folder of a running hunt. Its methods raise ResultsError."""

    def __init__(self, plan: HuntPlan, started: float) -> None:
        super().__init__(plan.settings, RunKind.HUNT, RunKind.HUNT.value, started)
        self._value_bytes = plan.value_bytes
        self._workload_names: dict[str, str] = {}
        """The name of each workload's file, by its text."""

    def workload_file(self, setup: TrialSetup) -> Path:
        """Return the file with the setup's workload, which stays for the command that repeats a trial."""
        text = workload_text(setup, self._value_bytes)
        name = self._workload_names.setdefault(text, f"workload-{len(self._workload_names) + 1}.toml")
        self._write_missing_workload_files()
        return self.path / name

    def _write_missing_workload_files(self) -> None:
        for text, name in self._workload_names.items():
            if not (path := self.path / name).exists():
                with replacing(path) as stream:
                    stream.write(text)

    def save(self, result: HuntResult, *, ended: float | None) -> None:
        """Save the trials so far, so that they outlast a kill, and with ``ended`` mark the hunt complete."""
        self._write_missing_workload_files()
        write_json(self.path / FILE_NAME, hunt_document(result))
        verdict = verdict_fields(result.verdict)
        if not result.verdict.exit_code:
            verdict["verdict"] = NO_VIOLATION
        if result.main is not None:
            # A sum would count the same loss again for each repetition.
            loss = next((seen for seen in result.others if seen.kind is ViolationKind.LOST), result.main)
            for shown in self.manifests([loss.shown_trial.run_id]):
                verdict["lost"] = shown.metrics.lost
        run_ids = [trial.run_id for trial in result.hunt.trials if trial.run_id]
        self.update(run_ids, verdict, ended=ended, stopped_early=result.hunt.was_stopped)
