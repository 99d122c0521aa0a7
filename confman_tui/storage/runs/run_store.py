"""Lists, finds, labels and removes the saved runs of an output folder."""

import contextlib
import os
import shutil
from collections.abc import Iterable, Sequence
from functools import cache
from pathlib import Path
from typing import Any

import msgspec

from confman_tui.core.errors import ResultsError, UsageError
from confman_tui.core.paths import MANIFEST_NAME, RUNS_FOLDER
from confman_tui.core.text.cell_width import one_line
from confman_tui.feature import feature_of_saved
from confman_tui.findings.finding import Finding
from confman_tui.results.manifest import Manifest, with_verdict_of
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.related_runs import RelatedRuns, without_copies
from confman_tui.results.seconds_bucket import SecondsBucket
from confman_tui.results.suites import SUITE, Suite, suites_among
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, read_json
from confman_tui.storage.files.output_folder import os_error_text
from confman_tui.storage.files.result_kind import ResultFiles
from confman_tui.storage.files.timeline_rows import read_timeline
from confman_tui.storage.migrations.loose_results import copy_loose_results
from confman_tui.storage.runs.manifest_file import read_manifest, write_label
from confman_tui.storage.runs.result_files import files_of_saved, read_summary

LATEST = "latest"
_MAX_CANDIDATES_SHOWN = 5


class StoredRun(msgspec.Struct, frozen=True):
    """A saved run, whose files are read on demand. A damaged file raises ResultsError; an absent result is None."""

    manifest: Manifest
    folder: Path

    @property
    def id(self) -> str:
        return self.manifest.id

    @property
    def command_findings(self) -> tuple[Finding, ...]:
        """What the command that ended with this run has found outside its runs."""
        return () if self.manifest.command is None else self.manifest.command.findings

    def siblings(self, manifests: Iterable[Manifest]) -> tuple[StoredRun, ...]:
        """Return a `StoredRun` for each manifest, assuming that its folder is next to this run's folder."""
        return tuple(StoredRun(one, self.folder.parent / one.id) for one in manifests)

    def path_or_none(self, suffix: str) -> Path | None:
        """Find the file ending in ``suffix`` (``timeline.csv``), or its unfinished ``.part``."""
        names = _file_names(self.folder) or []
        for wanted in (suffix, f"{suffix}.part"):
            with contextlib.suppress(OSError):
                if wanted in names and (self.folder / wanted).is_file():
                    return self.folder / wanted
            if found := [name for separator in "_-" for name in names if name.endswith(separator + wanted)]:
                return self.folder / found[0]
        return None

    def path(self, suffix: str) -> Path:
        if (path := self.path_or_none(suffix)) is None:
            raise ResultsError(f"{self.folder} holds no {suffix}")
        return path

    def result(self) -> ScenarioResult | None:
        """Read the result of the run in this folder; None for a series or an incomplete run."""
        path = self.path_or_none("summary.json")
        return None if path is None else read_summary(path, self.manifest)[0]

    def measured_seconds(self) -> list[SecondsBucket]:
        """Read the timeline, without the warm-up; empty if it is missing or damaged."""
        try:
            timeline = read_timeline(self.path("timeline.csv"))
        except ResultsError:
            return []
        return [row for row in timeline.rows if not row.warmup]

    def parent_file(self) -> tuple[ResultFiles[Any], Path] | None:
        """Find the file of the result that holds this folder's run, or the runs of other folders."""
        files = files_of_saved(self.manifest)
        if files is None:
            return None
        path = next(filter(None, map(self.path_or_none, files.suffixes)), None)
        return None if path is None else (files, path)

    def parent_result(self) -> ParentResult | None:
        found = self.parent_file()
        if found is None:
            return None
        files, path = found
        try:
            run_in_folder = self.result()
        except ResultsError:
            run_in_folder = None  # the parent's own file has its verdict too
        parent: ParentResult = files.read(path, run_in_folder)
        return parent

    def document(self, suffix: str) -> Any:
        """Parse one of the run's JSON files; None if it is missing."""
        path = self.path_or_none(suffix)
        if path is None:
            return None
        try:
            return read_json(path)
        except INVALID_DOCUMENT_ERRORS as error:
            raise ResultsError(f"{path} is broken") from error


def read_manifest_with_verdict(folder: Path) -> Manifest:
    """Read a manifest and, if its run is complete but has no verdict, derive that from the run's result. The verdict
    stays missing if the result can't be read. No file is changed. Raises ResultsError."""
    manifest = read_manifest(folder)
    if manifest.metrics.state or not manifest.complete:
        return manifest
    run = StoredRun(manifest, folder)
    try:
        ended = run.parent_result() or run.result()
    except ResultsError:
        return manifest
    if ended is None:
        return manifest
    return msgspec.structs.replace(manifest, metrics=with_verdict_of(manifest.metrics, ended))


def _as_listed(manifest: Manifest, folder: Path) -> Manifest:
    """Let its feature derive the verdict of a complete run that has none."""
    if manifest.metrics.state or not manifest.complete:
        return manifest
    return feature_of_saved(manifest).with_verdict(manifest, folder)


class RunStore(msgspec.Struct):
    """The saved runs under ``output_dir``. No file stays open, so other threads and processes can use the runs."""

    output_dir: Path
    problems: tuple[str, ...] = ()
    """One message for each damaged or duplicate run found by the latest listing; other runs are not affected."""
    damaged: dict[str, str] = msgspec.field(default_factory=dict)
    """The error message by run ID for each unreadable manifest. The messages are also in ``problems``."""

    @property
    def folder(self) -> Path:
        return self.output_dir / RUNS_FOLDER

    def runs(
        self, scenario: str | Sequence[str] | None = None, since: float | None = None, label: str | None = None
    ) -> tuple[Manifest, ...]:
        """Return the matching runs, newest first. ``scenario`` is a scenario's name (with any user count) or a run's
        name or kind; ``since`` is in epoch seconds. Raises ResultsError if the output folder can't be read."""
        names = (scenario,) if isinstance(scenario, str) else tuple(scenario or ())
        fitting = [
            one
            for one in self._read_manifests()
            if (not names or one.scenario in names or one.of_scenario in names or one.kind in names)
            and (since is None or one.started >= since)
            and (label is None or one.label == label)
        ]
        return tuple(sorted(fitting, key=_start_time_sort_key, reverse=True))

    def _read_manifests(self) -> list[Manifest]:
        if not self.output_dir.is_dir():
            what = "is a file; it must be a folder" if self.output_dir.exists() else "is not there"
            raise ResultsError(f"--output-dir: {self.output_dir} {what}")
        problems = list(copy_loose_results(self.output_dir))
        manifests, damaged = _manifests_in(self.folder, problems)
        originals = {one.copy_identity: one.id for one in without_copies(manifests)}
        copies = [one.id for one in manifests if originals[one.copy_identity] != one.id]
        problems += [f"{id} is a copy of another run, and is not compared beside it" for id in copies]
        self.problems, self.damaged = (*problems, *damaged.values()), damaged
        return [_as_listed(manifest, self.folder / manifest.id) for manifest in manifests]

    def find(self, reference: str) -> StoredRun:
        """Find a run by directory, unique part of its ID, or ``latest`` (newest run or series). Raises UsageError."""
        if (run := _run_in_directory(reference)) is not None:
            return StoredRun(_as_listed(run.manifest, run.folder), run.folder)
        return self._find_among(self.runs(), reference)

    def find_suite(self, reference: str) -> Suite | None:
        """Find a suite by a unique part of its ID that has the word ``suite``, unless that names a run."""
        return _suite_among(self.runs(), reference) if SUITE in reference and not os.path.isdir(reference) else None  # noqa: PTH112

    def stored(self, manifests: Iterable[Manifest]) -> tuple[StoredRun, ...]:
        return tuple(map(self._to_stored_run, manifests))

    def _find_among(self, runs: Sequence[Manifest], reference: str) -> StoredRun:
        """Find a run by a part of its ID, or `LATEST`, among ``runs``, which are sorted newest first. Raises
        UsageError.

        If the newest run is a step of a series, ``latest`` means the series. A whole ID goes before the start of an ID,
        and that before any other part. So a run can be named even if its ID is the start of another's, as with a copy
        of its folder.
        """
        if not runs:
            raise UsageError(
                f"no runs are saved in {self.output_dir}; a run with --headless or in the dashboard creates some"
            )
        if reference == LATEST:
            return self._to_stored_run(next((one for one in runs if one.id == runs[0].parent), runs[0]))
        for fits in (str.__eq__, str.startswith, str.__contains__):
            found = [one for one in runs if reference and fits(one.id, reference)]
            if len(found) == 1:
                return self._to_stored_run(found[0])
            if found:
                names = ", ".join(one.id for one in found[:_MAX_CANDIDATES_SHOWN])
                more = f" and {len(found) - _MAX_CANDIDATES_SHOWN:,} more" if len(found) > _MAX_CANDIDATES_SHOWN else ""
                raise UsageError(f"'{one_line(reference, 80)}' matches {len(found):,} runs: {names}{more}")
        if (suite := _suite_among(runs, reference)) is not None:
            raise UsageError(f"{suite.id} is a suite; name one of its runs, such as {suite.runs[0].id}")
        raise UsageError(
            f"no run in {self.output_dir} has the id '{one_line(reference, 80)}'; `confman-tui runs` lists them"
        )

    def _to_stored_run(self, manifest: Manifest) -> StoredRun:
        return StoredRun(manifest, self.folder / manifest.id)

    def runs_with_label(self, label: str) -> tuple[StoredRun, ...]:
        """Return the runs with this label, newest first, leaving out copies of another run's folder."""
        return self.stored(sorted(without_copies(self.runs(label=label)), key=_start_time_sort_key, reverse=True))

    def repeats(self, run: StoredRun) -> tuple[StoredRun, ...]:
        """Return all repeats (``--repeat``) of the run, including itself; only the run if it was not repeated."""
        return run.siblings(related_runs_in(run.folder.parent).repeats(run.manifest)) if run.manifest.group else (run,)

    def steps(self, run: StoredRun) -> tuple[StoredRun, ...]:
        """Return the runs that are the parts of a series, sweep, experiment or hunt; else none."""
        if not run.manifest.kind.is_parent:
            return ()
        return run.siblings(related_runs_in(run.folder.parent).steps(run.manifest))

    def set_label(self, id: str, text: str) -> None:
        """Set the label of a run or of all runs of a suite, or remove it if ``text`` is empty. Raises UsageError."""
        suite = self.find_suite(id)
        for run in self.stored(suite.runs) if suite else [self.find(id)]:
            write_label(run.folder, text)

    def remove(self, ids: Iterable[str]) -> tuple[str, ...]:
        return remove_runs(self.select_for_removal(ids))

    def select_for_removal(self, ids: Iterable[str]) -> tuple[StoredRun, ...]:
        """Return the runs with their steps, and the runs of suites. Raises UsageError if an ID is unknown, ambiguous
        or still running."""
        found: dict[str, StoredRun] = {}
        runs = cache(self.runs)
        named: list[StoredRun] = []
        for text in ids:
            suite = self.find_suite(text)
            named += self.stored(suite.runs) if suite else [_run_in_directory(text) or self._find_among(runs(), text)]
        for run in named:
            # a directory elsewhere may hold the user's own files
            if run.folder.parent.name != RUNS_FOLDER and run.folder.parent != Path(os.path.realpath(self.folder)):
                raise UsageError(f"{run.folder} is not removed: only runs in a directory called {RUNS_FOLDER} are")
            for one in (run, *self.steps(run)):
                if is_in_progress(one.manifest):
                    raise UsageError(f"{one.id} is in progress: stop it first")
                found[os.path.realpath(one.folder)] = one
        return tuple(found.values())

    def prunable(self, keep: int) -> tuple[Manifest, ...]:
        """Return the runs that pruning removes: all except the ``keep`` newest and those in progress. The steps of a
        series are kept or removed with it, and don't count towards ``keep``."""
        runs = self.runs()
        known = {one.id for one in runs}
        alone = [one for one in runs if one.parent not in known]
        staying = {one.id for one in alone[:keep]}
        return tuple(one for one in runs if not ({one.id, one.parent} & staying or is_in_progress(one)))

    def prune(self, keep: int) -> tuple[str, ...]:
        """Delete the `prunable` runs and return their IDs. Raises ResultsError at the first failure."""
        return remove_runs(self.stored(self.prunable(keep)))


def _suite_among(runs: Sequence[Manifest], reference: str) -> Suite | None:
    """Return the suite whose ID is or contains the reference; None if there is none, or if a run's ID contains it too.
    Raises UsageError if the reference fits several suites."""
    if SUITE not in reference or any(reference in run.id for run in runs):
        return None
    suites = suites_among(runs)
    found = [suite for suite in suites if suite.id == reference] or [suite for suite in suites if reference in suite.id]
    if len(found) > 1:
        names = ", ".join(suite.id for suite in found[:_MAX_CANDIDATES_SHOWN])
        raise UsageError(f"'{one_line(reference, 80)}' matches {len(found):,} suites; name one, such as {names}")
    return found[0] if found else None


def _run_in_directory(reference: str) -> StoredRun | None:
    """Return the run in the folder ``reference``; else raise UsageError for a path, or return None for a bare name."""
    # unlike those of Path, these functions raise nothing for a name that is too long or not accessible
    if reference and os.path.lexists(Path(reference, MANIFEST_NAME)):
        folder = Path(os.path.realpath(reference))
        return StoredRun(read_manifest_with_verdict(folder), folder)
    if os.sep in reference or reference in (os.curdir, os.pardir):
        why = f"holds no {MANIFEST_NAME}" if os.path.isdir(reference) else "is not a directory"  # noqa: PTH112
        raise UsageError(
            f"'{one_line(reference, 200)}' {why}; a run is an ID, {LATEST}, or a directory such as runs/ID"
        )
    return None


def related_runs_in(folder: Path) -> RelatedRuns:
    """Index the runs in this folder by repeat group and series; the index is empty if the folder can't be listed."""
    with contextlib.suppress(ResultsError):
        return RelatedRuns(_manifests_in(folder, [])[0])
    return RelatedRuns(())


def _manifests_in(parent: Path, problems: list[str]) -> tuple[list[Manifest], dict[str, str]]:
    """Return the readable manifests, and errors by run ID. A folder without a manifest is reported in ``problems``."""
    manifests, damaged = list[Manifest](), dict[str, str]()
    for folder in _subfolders(parent):
        try:
            manifests.append(read_manifest_with_verdict(folder))
        except ResultsError as error:
            names = _file_names(folder)  # none in a folder that another program is just creating or removing
            was_missing = isinstance(error.__cause__, FileNotFoundError)
            if was_missing and os.path.isfile(folder / MANIFEST_NAME):  # noqa: PTH113 (never raises)
                continue  # that program has written it since, so the run began after this listing
            if names is None or MANIFEST_NAME in names:
                damaged[folder.name] = str(error)
            elif names:
                problems.append(f"{folder} holds no {MANIFEST_NAME}, so the run is left out")
    return manifests, damaged


def _subfolders(folder: Path) -> list[Path]:
    try:
        with os.scandir(folder) as entries:
            return [folder / name for name in sorted(entry.name for entry in entries if entry.is_dir())]
    except FileNotFoundError:
        return []
    except OSError as error:
        raise ResultsError(f"{folder} can't be read: {os_error_text(error)}") from error


def _file_names(folder: Path) -> list[str] | None:
    """Return the sorted names of the visible files; None if the folder exists but can't be listed."""
    try:
        return sorted(name for name in os.listdir(folder) if not name.startswith("."))  # noqa: PTH208 (faster)
    except FileNotFoundError:
        return []
    except OSError:
        return None


def _start_time_sort_key(run: Manifest) -> tuple[float, str]:
    return run.started, run.id


def remove_runs(runs: Sequence[StoredRun]) -> tuple[str, ...]:
    """Delete the runs' folders and return their IDs. Raises ResultsError at the first failure."""
    for run in runs:
        try:
            shutil.rmtree(run.folder)
        except FileNotFoundError:
            pass  # another program has already removed it
        except OSError as error:
            raise ResultsError(f"{run.folder} can't be removed: {os_error_text(error)}") from error
    return tuple(run.id for run in runs)


def is_in_progress(run: Manifest) -> bool:
    if run.complete or run.writer_pid is None:
        return False
    from confman_tui.core.machine.processes import identity_of, started_at  # imports psutil, which is slow

    try:
        started = started_at(run.writer_pid)
    except ProcessLookupError:
        return False
    if run.writer_identity and run.writer_identity == identity_of(run.writer_pid):
        return True
    # the pid may have been reused by another process
    return started is None or run.writer_started is None or abs(started - run.writer_started) < 1.0
