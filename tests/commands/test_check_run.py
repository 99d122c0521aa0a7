"""``check RUN`` and ``export --format history``."""

import gzip
import json
import shutil
import zlib
from contextlib import suppress
from pathlib import Path

import pytest

from confman_tui.cli import main
from confman_tui.storage.files import history_file
from tests.support.saved_history import saved_run

LOST = range(40, 48)
EVIDENCE = "8 lost: acknowledged by 127.0.0.1:6100 4.00 to 4.70 s into the run; the last 0.30 s before the kill of"


@pytest.fixture
def command(tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))

    def run(*words):
        return main([*map(str, words), "--output-dir", str(tmp_path)]), " ".join("".join(capsys.readouterr()).split())

    return run


@pytest.mark.parametrize(("lost", "of_run", "of_export"), [((), 0, 0), (LOST, 5, 10)])
async def test_the_run_and_its_export_agree(tmp_path, command, lost, of_run, of_export):
    run = await saved_run(tmp_path, lost)
    assert command("check", "latest")[0] == command("check", run.path)[0] == of_run
    assert command("export", "latest", "--format", "history", "-o", tmp_path / "out")[0] == 0
    first = json.loads((tmp_path / "out").read_text().splitlines()[0])
    assert list(first) == ["index", "process", "type", "f", "value", "key", "time"]
    assert command("check", tmp_path / "out")[0] == of_export


async def test_the_count_comes_from_the_history_and_not_from_the_summary(tmp_path, command):
    (summary,) = (await saved_run(tmp_path, LOST)).path.glob("*_summary.json")
    summary.write_text(summary.read_text().replace('"lost": 8', '"lost": 0'))
    assert json.loads(command("check", "latest", "--json")[1])["findings"][0]["metrics"]["lost"] == 8


async def test_the_evidence_is_in_check_and_in_every_report(tmp_path, command):
    await saved_run(tmp_path, LOST)
    assert EVIDENCE in command("check", "latest")[1]
    for format in ("html", "markdown", "junit"):
        assert EVIDENCE in command("report", "latest", "--format", format, "-o", "-")[1]


@pytest.mark.parametrize(("lost", "code"), [((), 11), (LOST, 5)])
async def test_a_truncated_history_never_passes(tmp_path, command, monkeypatch, lost, code):
    monkeypatch.setattr(history_file, "MAX_SAVED_OPERATIONS", 199)
    run = await saved_run(tmp_path, lost)
    assert len(history_file.read_history(run.path).history.log) == 199
    assert command("check", "latest")[0] == code
    assert "truncated at 199 operations" in command("check", "latest")[1]
    assert command("export", "latest", "--format", "history")[0] == 2


def unpacked(data):
    with suppress(OSError, EOFError, zlib.error):
        return gzip.decompress(data)


@pytest.mark.heavy
async def test_a_damaged_history_never_passes(tmp_path, command):
    path = (await saved_run(tmp_path)).path / history_file.HISTORY_FILE_NAME
    whole = path.read_bytes()
    plain, places = gzip.decompress(whole), range(20, len(whole), 200)
    cut = [whole[:place] for place in (0, *places, -1)]
    flipped = [whole[:place] + bytes([whole[place] ^ 16]) + whole[place + 1 :] for place in places]
    # One flip in 250 only points a back-reference at other, equal bytes, and so damages nothing.
    flipped = [data for data in flipped if unpacked(data) != plain]
    repacked = [plain[:-47], plain + b"x", plain[:-47] + b"\xfe" * 47, plain.replace(b'"format":1', b'"format":2')]
    for data in (*cut, *flipped, *map(gzip.compress, repacked)):
        path.write_bytes(data)
        code, said = command("check", "latest")
        assert (code, "passed" in said) == (11, False), said
    assert "newer version" in said


async def test_writes_that_were_not_read_back_are_inconclusive(tmp_path, command):
    await saved_run(tmp_path, mode="off")
    assert command("check", "latest")[0] == 11


def test_older_runs_say_that_they_have_no_history(tmp_path, command):
    runs = shutil.copytree(Path(__file__).parents[1] / "data" / "stored" / "results-3" / "runs", tmp_path / "runs")
    for run in list(runs.glob("20*")):
        for words, code in ((["check"], 11), (["export", "--format", "history"], 2)):
            ended, said = command(*words, run.name)
            assert (ended, "has no history" in said) == (code, True)


async def test_a_recorded_finding_that_the_history_does_not_cover_still_counts(tmp_path, command):
    (summary,) = (await saved_run(tmp_path)).path.glob("*_summary.json")
    document = json.loads(summary.read_text())
    document["findings"].append({"check": "faults", "status": "inconclusive", "summary": "no visible effect"})
    summary.write_text(json.dumps(document))
    code, said = command("check", "latest")
    assert (code, "as recorded, not checked again: no visible effect" in said) == (11, True)
