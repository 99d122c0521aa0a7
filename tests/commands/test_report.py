"""``confman-tui report``: which runs, which format, where to; and every wrong input in one sentence."""

import os
import stat
from dataclasses import replace
from typing import Any
from xml.etree import ElementTree

import pytest

from confman_tui.cli import main
from confman_tui.commands.report import run_report
from confman_tui.commands.report_files import STEP_SUMMARY_VARIABLE, write_command_reports
from confman_tui.core.errors import ResultsError, UsageError
from confman_tui.results.command import CommandResult
from confman_tui.results.model import ThresholdOutcome, ThresholdState, Unit
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse
from tests.support import compared_runs
from tests.support.compared_runs import keep_drill, rounds_of
from tests.support.report_runs import keep
from tests.support.result_samples import START


@pytest.fixture(autouse=True)
def no_ci(monkeypatch):
    monkeypatch.delenv(STEP_SUMMARY_VARIABLE, raising=False)


def settings_of(folder, *words):
    parsed = parse(["report", "--output-dir", str(folder), *words])
    return resolve(parsed.command, parsed.flags, {}, arguments=parsed.words).settings


def report(folder, *words):
    text, code = run_report(settings_of(folder, *words))
    assert code == 0
    return text


def test_html_goes_into_the_runs_folder(tmp_path):
    run = keep(tmp_path, "2026-11-24T13.30.09-write-10u-small")
    assert report(tmp_path, "2026-11-24") == f"report: {run.folder / 'report.html'}"
    page = (run.folder / "report.html").read_text(encoding="utf-8")
    assert "<title>write-10u on demo Confman · confman-tui report</title>" in page


def test_the_others_go_to_stdout_or_where_a_person_says(tmp_path):
    keep(tmp_path, "one")
    assert report(tmp_path, "one", "--format", "markdown").startswith("## **✅ passed**\n")
    assert ElementTree.fromstring(report(tmp_path, "latest", "--format", "junit")).tag == "testsuites"
    assert report(tmp_path, "one", "-o", "-").startswith("<!doctype html>")
    assert (
        report(tmp_path, "one", "--format", "junit", "-o", str(tmp_path / "x.xml")) == f"report: {tmp_path / 'x.xml'}"
    )
    assert (tmp_path / "x.xml").read_text(encoding="utf-8").startswith("<?xml")


@pytest.mark.parametrize(
    ("name", "flags", "start"),
    [
        ("x.MD", [], "## **✅ passed**\n"),
        ("junit.xml", [], "<?xml"),
        ("x.htm", [], "<!doctype html>"),
        ("x.md", ["--format", "junit"], "<?xml"),
    ],
)
def test_the_files_name_chooses_the_format_unless_a_flag_does(tmp_path, name, flags, start):
    keep(tmp_path, "one")
    report(tmp_path, "one", "-o", str(tmp_path / name), *flags)
    assert (tmp_path / name).read_text(encoding="utf-8").startswith(start)


@pytest.mark.parametrize(("name", "is_told"), [("x.pdf", True), ("x.html", False)])
def test_html_under_another_name_is_pointed_out(tmp_path, capsys, name, is_told):
    keep(tmp_path, "one")
    assert main(["report", "one", "--output-dir", str(tmp_path), "-o", str(tmp_path / name)]) == 0
    assert ("is HTML; --format" in capsys.readouterr().err) == is_told


def test_an_export_takes_its_format_from_the_name_too():
    assert resolve("export", {"output": "run.jsonl"}, {}).settings.format == "history"
    assert resolve("export", {"output": "run.md"}, {}).settings.format is None


def test_a_report_after_the_runs_goes_to_the_named_file_with_all_of_them(tmp_path):
    for name in ("one", "two"):
        keep(tmp_path, name, writer_pid=os.getpid())
    file = tmp_path / "new" / "junit.xml"
    formats = resolve("bench", {"headless": True, "report": [str(file)]}, {}).settings.reports
    assert write_command_reports(tmp_path, formats, START - 1, {}, CommandResult())[1] == [f"report: {file}"]
    assert len(ElementTree.parse(file).findall("testsuite")) == 2
    with pytest.raises(UsageError, match=r"ends in \.html, \.md or \.xml"):
        resolve("bench", {"headless": True, "report": ["x.pdf"]}, {})


def test_markdown_is_appended_to_the_jobs_summary(tmp_path, monkeypatch):
    keep(tmp_path, "one")
    summary = tmp_path / "summary.md"
    summary.write_text("earlier\n")
    monkeypatch.setenv(STEP_SUMMARY_VARIABLE, str(summary))
    printed = report(tmp_path, "one", "--format", "markdown")
    assert summary.read_text(encoding="utf-8").startswith(f"earlier\n{printed}")
    assert "appended to GITHUB_STEP_SUMMARY" in report(
        tmp_path, "one", "--format", "markdown", "-o", str(tmp_path / "one.md")
    )
    report(tmp_path, "one", "--format", "junit")
    assert summary.read_text(encoding="utf-8").count("## **✅ passed**\n") == 2
    monkeypatch.setenv(STEP_SUMMARY_VARIABLE, str(tmp_path))
    with pytest.raises(ResultsError, match=r"GITHUB_STEP_SUMMARY: .* can't be written"):
        report(tmp_path, "one", "--format", "markdown")


@pytest.mark.heavy
def test_several_are_compared(tmp_path):
    for name in ("one", "two"):
        keep(tmp_path, name)
    text = report(tmp_path, "one", "two", "--format", "markdown")
    assert "| throughput req/s |" in text
    assert text.count("## **✅ passed**\n") >= 2
    page = report(tmp_path, "one", "two", "-o", "-")
    assert "<h2>Compared</h2>" in page
    assert page.count('class="time-group"') == 2


def test_runs_that_can_not_be_compared_are_reported(tmp_path):
    keep(tmp_path, "one")
    keep_drill(tmp_path, "two", rounds_of(1, 3))
    text = report(tmp_path, "one", "two", "--format", "markdown")
    assert "one and two are not compared" in text
    assert "### Rounds" in text


def test_a_damaged_file_costs_its_own_part(tmp_path):
    run = keep(tmp_path, "one")
    run.path("timeline.csv").write_bytes(b"\0" * 4096)
    text = report(tmp_path, "one", "--format", "markdown")
    assert "is not a confman" in text
    assert "| p99 |" in text
    run.path("summary.json").write_text("{")
    text = report(tmp_path, "one", "--format", "markdown")
    assert "is broken" in text


def test_of_a_newer_version_it_shows_what_it_can(tmp_path):
    keep(tmp_path, "one", schema_version=99)
    text = report(tmp_path, "one", "--format", "markdown")
    assert "A newer version of confman" in text
    assert "| p99 |" in text


def test_a_run_that_was_killed_is_reported_as_far_as_it_went(tmp_path):
    run = keep(tmp_path, "one", complete=False)
    timeline = run.path("timeline.csv")
    timeline.rename(timeline.with_name(timeline.name + ".part"))
    run.path("summary.json").unlink()
    page = report(tmp_path, "one", "-o", "-")
    assert "The run was cut off" in page
    assert page.count('class="graph time"') == 4


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ((), "takes runs .an ID, `latest` or a directory"),
        (("three",), "no run in .* has the id 'three'"),
        (("run",), "'run' matches 2 runs: run-"),
        (("run-1", "--format", "pdf"), "--format: 'pdf' is not known; choose from html, markdown, junit"),
        (("run-1", "-o"), "-o needs a value: FILE"),
        (("run-1", "--demo"), "--demo can't be used with confman-tui report"),
        (tuple(["run-1"] * 21), "takes at most 20 runs, not 21"),
    ],
)
def test_wrong_input(tmp_path, words, message):
    for name in ("run-1", "run-2"):
        keep(tmp_path, name, seconds=5)
    with pytest.raises(UsageError, match=message) as caught:
        report(tmp_path, *words)
    assert "\n" not in str(caught.value)


def test_the_report_flag_needs_a_headless_run():
    parsed = parse(["--headless", "--report", "html", "--report", "junit"])
    assert resolve(parsed.command, parsed.flags, {}).settings.reports == ("html", "junit")
    parsed = parse(["--report", "html"])
    with pytest.raises(UsageError, match="--report needs --headless"):
        resolve(parsed.command, parsed.flags, {})


@pytest.mark.skipif(os.geteuid() == 0, reason="root may write everywhere")
def test_a_read_only_folder_is_read(tmp_path):
    run = keep(tmp_path, "one")
    run.folder.chmod(stat.S_IRUSR | stat.S_IXUSR)
    try:
        with pytest.raises(ResultsError, match=r"report\.html can't be written: permission denied"):
            report(tmp_path, "one")
        assert report(tmp_path, "one", "--format", "markdown")
    finally:
        run.folder.chmod(stat.S_IRWXU)


def test_a_program_reports_on_its_own_runs(tmp_path):
    mine: dict[str, Any] = {"writer_pid": os.getpid(), "started": START + 10}
    keep(tmp_path, "other", seconds=5, writer_pid=1)
    keep(tmp_path, "before", seconds=5, writer_pid=os.getpid(), started=START)
    keep(tmp_path, "step", seconds=5, parent="series", **mine)
    first, last = (keep(tmp_path, f"repeat-{n}", seconds=5, group="repeat-1", repeat=n, **mine) for n in (1, 2))
    summary = tmp_path / "summary.md"
    environ = {STEP_SUMMARY_VARIABLE: str(summary)}
    _, lines = write_command_reports(tmp_path, ("html", "junit", "markdown"), START + 5, environ, CommandResult())
    names = ("report.html", "report.xml", "report.md")
    assert lines == [*(f"report: {last.folder / name}" for name in names), "report: appended to GITHUB_STEP_SUMMARY"]
    assert not (first.folder / "report.html").exists()
    assert summary.read_text(encoding="utf-8").startswith("## **✅ passed**\n")


def test_the_report_on_a_repeated_run_has_the_earlier_ones(tmp_path):
    broken = ThresholdOutcome("write.p(99)<50ms", ThresholdState.FAILED, Unit.MICROSECONDS, 50_000, 110_400)
    held = replace(broken, state=ThresholdState.PASSED, value=20_000)
    for number, threshold in enumerate((broken, held), 1):
        figures = replace(compared_runs.result_of_seed(number), thresholds=(threshold,))
        compared_runs.keep(tmp_path, f"run-{number}", figures, group="run-1", repeat=number, repeats=2)
    assert "failed (threshold failed)" in report(tmp_path, "run-2", "--format", "markdown")
    assert 'state" value="failed"' in report(tmp_path, "run-2", "--format", "junit")


@pytest.mark.heavy
def test_a_report_of_other_runs_is_kept_and_one_of_the_same_runs_is_replaced(tmp_path, capsys):
    for name in ("one", "two", "three"):
        keep(tmp_path, name)
    newest = tmp_path / "report.html"
    newest.write_text("by an earlier version")
    for runs in (("one", "two"), ("two", "three"), ("one..three",)):
        earlier = newest.read_bytes()
        os.utime(newest, (START, START))  # all in the same second
        before = set(tmp_path.glob("*.html"))
        assert report(tmp_path, *runs) == report(tmp_path, *runs) == f"report: {newest}"
        (kept,) = set(tmp_path.glob("*.html")) - before
        assert kept.read_bytes() == earlier != newest.read_bytes()
        assert capsys.readouterr().err == f"the earlier report is now {kept}\n"
    report(tmp_path, "one", "two", "-o", str(newest))
    assert len(list(tmp_path.glob("*.html"))) == 4


def test_a_report_that_cannot_be_written_leaves_the_earlier_one_in_place(tmp_path):
    keep(tmp_path, "one")
    keep(tmp_path, "two")
    (tmp_path / "report.html").write_text("earlier")
    (tmp_path / f".report.html.{os.getpid()}.part").mkdir()
    with pytest.raises(ResultsError):
        report(tmp_path, "one", "two")
    assert [path.read_text() for path in tmp_path.glob("*.html")] == ["earlier"]
