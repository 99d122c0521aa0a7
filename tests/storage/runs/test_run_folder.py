"""The folder of a run: its name, its files and their copies in the output folder."""

import os
import re
import shutil
from pathlib import Path

import pytest

from confman_tui.commands.results_only import results_only
from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import RUNS_FOLDER
from confman_tui.storage.files.output_folder import publish
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.runs.manifest_file import read_manifest
from confman_tui.storage.runs.run_folder import RunFolder
from confman_tui.storage.runs.run_store import RunStore
from tests.support import result_samples
from tests.support.kept_runs import kept, manifest


def test_it_is_named_by_local_time_scenario_and_tier(tmp_path):
    folder = kept(tmp_path)
    assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d\.\d\d\.\d\d-write-10u-small", folder.id)
    assert folder.path == tmp_path / RUNS_FOLDER / folder.id


def test_a_name_that_is_taken_gets_a_number(tmp_path):
    first, second, third = (kept(tmp_path, users=users) for users in (1, 2, 3))
    assert (second.id, third.id) == (f"{first.id}-2", f"{first.id}-3")
    assert [read_manifest(one.path).users for one in (first, second, third)] == [1, 2, 3]
    assert read_manifest(third.path).id == third.id


def test_a_label_that_a_person_gives_meanwhile_stays(tmp_path):
    folder = kept(tmp_path, 0, complete=False, label="first")
    RunStore(tmp_path).set_label(folder.id, "second")
    folder.update(complete=True)
    assert (read_manifest(folder.path).label, folder.manifest.label) == ("second", "second")
    assert not folder.removed
    RunStore(tmp_path).remove([folder.id])
    assert folder.removed


def test_files_get_a_place_in_the_output_folder_and_stay(tmp_path):
    folder = kept(tmp_path)
    (tmp_path / "small-write-10u_stats.csv").write_text("earlier")
    stats, never = folder.path / "small-write-10u_stats.csv", folder.path / "never.csv"
    stats.write_text("new")
    placed = publish({stats: tmp_path / stats.name, never: tmp_path / never.name})
    assert placed == (tmp_path / stats.name,)
    assert (tmp_path / stats.name).read_text() == stats.read_text() == "new"
    # as stock Locust does with --csv into the same folder
    with (tmp_path / stats.name).open("w") as stream:
        stream.write("another program's")
    assert stats.read_text() == "new"
    assert sorted(os.listdir(tmp_path)) == [RUNS_FOLDER, stats.name]  # noqa: PTH208


def test_a_file_that_can_not_be_placed_is_reported_and_the_earlier_one_stays_whole(tmp_path):
    folder = kept(tmp_path)
    stats = folder.path / "a.csv"
    stats.write_text("new")
    (tmp_path / "a.csv").mkdir()
    with pytest.raises(ResultsError, match=r"a.csv can't be written: is a directory"):
        publish({stats: tmp_path / stats.name})
    assert stats.read_text() == "new"
    assert sorted(path.name for path in tmp_path.iterdir()) == ["a.csv", RUNS_FOLDER]


def test_a_folder_that_can_not_be_made(tmp_path):
    (tmp_path / RUNS_FOLDER).write_text("no folder")
    with pytest.raises(ResultsError, match=f"{tmp_path / RUNS_FOLDER}: the run can't be saved there"):
        RunFolder(tmp_path, manifest())
    with pytest.raises(ResultsError, match="the run can't be saved there"):
        RunFolder(Path("/proc/self"), manifest())


def test_the_results_of_a_folder_are_those_at_its_top(tmp_path):
    """Kept runs beside them change nothing of ``--results-only``."""
    kept(tmp_path, 0, result_samples.result())
    RunStore(tmp_path).runs()
    with pytest.raises(ResultsError, match="holds no results"):
        results_only(tmp_path)
    save_result(result_samples.result("read-1u"), result_samples.settings_for(tmp_path), result_samples.CLUSTER)
    alone = results_only(tmp_path, as_json=True)
    shutil.rmtree(tmp_path / RUNS_FOLDER)
    assert results_only(tmp_path, as_json=True) == alone


def test_a_run_that_never_began_leaves_nothing(tmp_path):
    folder = kept(tmp_path)
    folder.discard()
    assert list((tmp_path / RUNS_FOLDER).iterdir()) == []
