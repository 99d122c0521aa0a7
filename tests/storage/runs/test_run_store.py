"""The kept runs of a folder: listed, found, labelled, removed, damaged."""

import multiprocessing
import os
import subprocess
import sys
import threading
from pathlib import Path
from tempfile import TemporaryDirectory

import psutil
import pytest

from confman_tui.core.errors import ResultsError, UsageError
from confman_tui.core.machine.processes import identity_of
from confman_tui.core.paths import MANIFEST_NAME, RUNS_FOLDER
from confman_tui.results.run_kind import RunKind
from confman_tui.storage.runs import run_store
from confman_tui.storage.runs.run_folder import RunFolder
from confman_tui.storage.runs.run_store import RunStore
from tests.support import result_samples
from tests.support.kept_runs import HOUR_S, kept, manifest


def test_newest_first_and_what_fits(tmp_path):
    folders = [kept(tmp_path, 0), kept(tmp_path, 1, scenario="read-10u", label="before"), kept(tmp_path, 2)]
    store = RunStore(tmp_path)
    assert [one.id for one in store.runs()] == [folder.id for folder in reversed(folders)]
    assert [one.id for one in store.runs(scenario="read-10u")] == [folders[1].id]
    assert len(store.runs(scenario=("read-10u", "write-10u"))) == 3
    assert [one.id for one in store.runs(since=result_samples.START + 1.5 * HOUR_S)] == [folders[2].id]
    assert [one.id for one in store.runs(label="before")] == [one.id for one in store.runs_with_label("before")]
    assert store.runs(scenario="read-1u") == ()


def test_an_id_may_be_shortened_as_long_as_it_fits_one(tmp_path):
    first, second = kept(tmp_path, 0), kept(tmp_path, 1, scenario="read-10u")
    numbered = kept(tmp_path, 0)
    store = RunStore(tmp_path)
    assert store.find(second.id).id == second.id == store.find("latest").id == store.find("read").id
    assert store.find(first.id).id == first.id, "a whole id is no beginning of another"
    assert store.find(numbered.id[-3:]).id == numbered.id
    with pytest.raises(UsageError, match=f"'write' matches 2 runs: {numbered.id}, {first.id}"):
        store.find("write")
    with pytest.raises(UsageError, match=r"no run in .* has the id 'nothing'; `confman-tui runs` lists them"):
        store.find("nothing")
    with pytest.raises(UsageError, match=r"has the id ''"):
        store.find("")
    with pytest.raises(UsageError) as caught:
        store.find("\x1b[31m" + "x" * 500)
    assert "\x1b" not in str(caught.value)
    assert len(str(caught.value)) < 300


def test_of_many_candidates_some_are_named(tmp_path):
    for number in range(8):
        kept(tmp_path, number)
    with pytest.raises(UsageError, match=r"matches 8 runs: .* and 3 more"):
        RunStore(tmp_path).find("write")


def test_no_runs_and_no_folder(tmp_path):
    assert RunStore(tmp_path).runs() == ()
    assert list(tmp_path.iterdir()) == [], "looking leaves nothing"
    with pytest.raises(UsageError, match="no runs are saved in"):
        RunStore(tmp_path).find("latest")
    with pytest.raises(ResultsError, match="nowhere is not there"):
        RunStore(tmp_path / "nowhere").runs()
    (tmp_path / "file").write_text("")
    with pytest.raises(ResultsError, match="must be a folder"):
        RunStore(tmp_path / "file").runs()


def test_a_run_gives_its_files(tmp_path):
    sample = result_samples.result()
    folder = kept(tmp_path, 0, sample)
    (folder.path / "small-write-10u_timeline.csv.part").write_text("half")
    run = RunStore(tmp_path).find("latest")
    result = run.result()
    assert result is not None
    assert (result.outcome, result.run_id) == (sample.outcome, folder.id)
    assert run.parent_result() is None
    assert run.path("timeline.csv").name.endswith("_timeline.csv.part"), "of a killed run there is a part"
    assert run.path(MANIFEST_NAME).name == MANIFEST_NAME
    with pytest.raises(ResultsError, match=r"holds no events.ndjson.gz"):
        run.path("events.ndjson.gz")
    run.path("summary.json").write_text("{")
    with pytest.raises(ResultsError, match=r"summary.json is broken"):
        run.result()


def test_a_label_is_given_and_taken_away(tmp_path):
    folder = kept(tmp_path)
    store = RunStore(tmp_path)
    store.set_label(folder.id, "before the fix")
    assert [one.label for one in store.runs()] == ["before the fix"]
    store.set_label("latest", "")
    assert [one.label for one in RunStore(tmp_path).runs()] == [""]


def test_repeats_belong_together_and_steps_to_their_series(tmp_path):
    first = kept(tmp_path, 0)
    repeats = [kept(tmp_path, 1 + number, group=first.id, repeat=2 + number, repeats=3) for number in range(2)]
    first.update(group=first.id, repeats=3)
    series = kept(tmp_path, 5, kind=RunKind.SERIES, scenario="write-10u-users")
    steps = [kept(tmp_path, 6 + number, kind=RunKind.STEP, parent=series.id, users=10 + number) for number in range(2)]
    store = RunStore(tmp_path)
    together = [one.id for one in store.repeats(store.find(repeats[1].id))]
    assert together == [first.id, *(one.id for one in repeats)]
    assert [one.id for one in store.repeats(store.find(series.id))] == [series.id]
    assert [one.id for one in store.steps(store.find(series.id))] == [one.id for one in steps]
    assert set(store.remove([series.id])) == {series.id, *(one.id for one in steps)}
    assert len(store.runs()) == 3


def test_all_but_the_newest_go_and_steps_with_their_series(tmp_path):
    old_series = kept(tmp_path, 0, kind=RunKind.SERIES, scenario="old")
    kept(tmp_path, 1, kind=RunKind.STEP, parent=old_series.id)
    kept(tmp_path, 2)
    series = kept(tmp_path, 3, kind=RunKind.SERIES, scenario="new")
    step = kept(tmp_path, 4, kind=RunKind.STEP, parent=series.id)
    orphan = kept(tmp_path, 5, kind=RunKind.STEP, parent="gone")
    store = RunStore(tmp_path)
    assert len(store.prunable(2)) == 3
    assert len(store.prune(2)) == 3
    assert {one.id for one in store.runs()} == {series.id, step.id, orphan.id}
    assert store.prune(2) == ()
    assert len(store.prune(0)) == 3
    assert [path.name for path in (tmp_path / RUNS_FOLDER).iterdir() if path.is_dir()] == []


def test_a_run_that_is_under_way_stays(tmp_path):
    started = psutil.Process().create_time()
    running = kept(tmp_path, 0, complete=False, ended=None, writer_pid=os.getpid(), writer_started=started)
    another = kept(tmp_path, 1, complete=False, ended=None, writer_pid=os.getpid(), writer_started=started - 100)
    store = RunStore(tmp_path)
    assert [one.id for one in store.prunable(0)] == [another.id], "the number was given to another process since"
    with pytest.raises(UsageError, match="is in progress"):
        store.remove([another.id, running.id])
    assert len(store.runs()) == 2, "nothing is removed then"


def test_a_run_is_still_under_way_after_the_clock_was_set(tmp_path):
    pid = os.getpid()
    kept(tmp_path, complete=False, ended=None, writer_pid=pid, writer_started=1.0, writer_identity=identity_of(pid))
    assert not RunStore(tmp_path).prunable(0)


# -- damage


def test_the_index_of_an_earlier_release_is_ignored(tmp_path):
    run, index = kept(tmp_path), tmp_path / RUNS_FOLDER / "index.sqlite"
    index.write_bytes(b"any content")
    store = RunStore(tmp_path)
    assert [one.id for one in store.runs()] == [run.id]
    assert store.problems == ()
    assert index.read_bytes() == b"any content"


def test_a_damaged_run_is_reported_and_the_others_work(tmp_path):
    good, bad = kept(tmp_path, 0), kept(tmp_path, 1)
    (bad.path / MANIFEST_NAME).write_text("{")
    (tmp_path / RUNS_FOLDER / "stray file").write_text("")
    (tmp_path / RUNS_FOLDER / "stray folder").mkdir()
    store = RunStore(tmp_path)
    for _ in range(2):
        assert [one.id for one in store.runs()] == [good.id]
        assert store.problems == (f"{bad.path / MANIFEST_NAME} is broken, so the run is left out",)
        assert store.damaged == {bad.id: store.problems[0]}


def _work(folder, number, times):
    store = RunStore(folder)
    for turn in range(times):
        mine = RunFolder(folder, manifest(number, scenario=f"write-{turn}u"))
        store.set_label(mine.id, f"of {number}")
        assert mine.id in [one.id for one in store.runs(label=f"of {number}")], store.problems
        assert not store.problems
        if turn % 2:
            store.remove([mine.id])


@pytest.mark.heavy
def test_two_programs_and_their_threads_on_one_folder(tmp_path):
    context = multiprocessing.get_context("spawn")
    other = context.Process(target=_work, args=(tmp_path, 1, 10))
    other.start()
    failures: list[BaseException] = []

    def work(number):
        try:
            _work(tmp_path, number, 10)
        except BaseException as error:
            failures.append(error)

    threads = [threading.Thread(target=work, args=(number,)) for number in (2, 3)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    other.join()
    assert not failures, failures
    assert other.exitcode == 0
    assert len(RunStore(tmp_path).runs()) == 15


def test_a_run_that_begins_during_a_listing_is_not_called_damaged(tmp_path, monkeypatch):
    kept(tmp_path)
    (manifest,) = tmp_path.glob("runs/*/run.json")
    not_yet = manifest.rename(tmp_path / "not-yet")
    read = run_store.read_manifest_with_verdict

    def read_just_before_it_is_written(folder):
        try:
            return read(folder)
        finally:
            not_yet.rename(manifest)

    monkeypatch.setattr(run_store, "read_manifest_with_verdict", read_just_before_it_is_written)
    store = RunStore(tmp_path)
    assert (store.runs(), store.problems) == ((), ())


_READ_ONLY = """
import os, sys; from pathlib import Path
from confman_tui.core.errors import UsageError
from confman_tui.feature import use_features
from confman_tui.features import FEATURES
from confman_tui.storage.runs.run_store import RunStore
use_features(FEATURES)
os.setgroups([]); os.setgid(65534); os.setuid(65534)
store = RunStore(Path(sys.argv[1]))
print(len(store.runs()), store.problems, store.find("latest").manifest.tier)
for change in (lambda: store.set_label("latest", "x"), lambda: store.remove(["latest"])):
    try: change()
    except UsageError as error: print(error)
"""


@pytest.mark.heavy
@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
def test_in_a_folder_that_is_read_only_reading_works():
    with TemporaryDirectory() as name:
        folder = Path(name)
        folder.chmod(0o755)
        one = kept(folder)
        line = [sys.executable, "-c", _READ_ONLY, name]
        done = subprocess.run(line, capture_output=True, text=True, check=True, env=dict(os.environ))
        said = done.stdout.splitlines()
        assert said[0] == "1 () small"
        assert said[1].endswith(f"{MANIFEST_NAME} can't be written: permission denied")
        assert said[2] == f"{one.path} can't be removed: permission denied"
        assert (one.path / MANIFEST_NAME).exists()
