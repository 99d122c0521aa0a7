"""Standard streams that are closed, full or left by their reader: the run and its clean-up stay whole."""

import json
import subprocess
import urllib.request

import pytest

from tests.support.hosted_program import hosted
from tests.support.kept_runs import kept
from tests.support.keys import ADMIN
from tests.support.program import PROGRAM, environment, run
from tests.support.waiting import DEADLINE_S

HEADERS = {"X-Api-Key": ADMIN}


@pytest.fixture
def url(node):
    return node.urls[0]


def shell(redirection, url, home):
    """A short run with its streams as the shell's redirection makes them; its exit code is the whole's."""
    line = f'set -o pipefail; "$@" --headless --nodes {url} --scenario write-1u --duration 300ms {redirection}'
    return subprocess.run(
        ["bash", "-c", line, "bash", *PROGRAM],
        capture_output=True,
        text=True,
        timeout=DEADLINE_S,
        stdin=subprocess.DEVNULL,
        env=environment(home),
        cwd=home,
        check=False,
    )


def assert_cleaned(url):
    asked = urllib.request.Request(f"{url}/api/v1/namespaces", headers=HEADERS)
    with urllib.request.urlopen(asked) as answer:
        assert json.load(answer) == []


@pytest.mark.parametrize(
    "redirection", [pytest.param("2>/dev/full | head -1", marks=pytest.mark.linux), "<&- >&- 2>&-"]
)
@pytest.mark.heavy
def test_a_stream_that_is_closed_or_left_ends_nothing(redirection, url, tmp_path):
    ended = shell(redirection, url, tmp_path)
    assert ended.returncode == 0, ended.stderr
    assert "Traceback" not in ended.stderr
    assert ended.stdout.startswith("passed") == (">&-" not in redirection)
    assert_cleaned(url)


@pytest.mark.heavy
@pytest.mark.linux
def test_a_result_that_can_not_be_written_is_reported(url, tmp_path):
    ended = shell(">/dev/full", url, tmp_path)
    assert ended.returncode == 2
    assert "confman-tui: standard output can't be written: No space left on device" in ended.stderr
    assert "Traceback" not in ended.stderr
    assert_cleaned(url)


@pytest.mark.heavy
def test_a_scenario_without_any_success_is_exit_1(url, tmp_path):
    """Somebody removes the seeded keys during the first scenario: the second finds none of them."""
    arguments = ["--headless", "--nodes", url, "--scenario", "read-1u,read-10u", "--duration", "1", "--rate", "20"]
    with hosted([*arguments, "--verify", "off"], tmp_path) as program:
        program.wait_said("read-1u started:")
        for number in range(5):
            address = f"{url}/api/v1/namespaces/bench-small-{number:03d}"
            urllib.request.urlopen(urllib.request.Request(address, method="DELETE", headers=HEADERS)).close()
        assert program.wait_end() == 1, program.said()
    assert "(100 %)" in program.printed()
    assert "404 from :" in (tmp_path / "results" / "small-read-10u_failures.csv").read_text()
    assert_cleaned(url)


@pytest.mark.heavy
def test_warnings_and_lost_tasks_are_none(url, tmp_path):
    """In Python's development mode: unclosed sockets, coroutines never awaited, deprecated calls would be reported."""
    line = [PROGRAM[0], "-X", "dev", *PROGRAM[1:], "--headless", "--nodes", url, "--duration", "500ms"]
    ended = subprocess.run(
        [*line, "--scenario", "mixed-10u"],
        capture_output=True,
        text=True,
        timeout=DEADLINE_S,
        stdin=subprocess.DEVNULL,
        env=environment(tmp_path, PYTHONWARNINGS="always"),
        cwd=tmp_path,
        check=False,
    )
    assert ended.returncode == 0, ended.stderr
    for word in ("Warning", "never retrieved", "unclosed", "Traceback"):
        assert word not in ended.stderr, ended.stderr


@pytest.mark.heavy
def test_a_folder_that_is_gone_when_a_run_begins_costs_no_result(url, tmp_path):
    arguments = ["--headless", "--json", "--nodes", url, "--duration", "700ms", "--rate", "20"]
    with hosted([*arguments, "--scenario", "write-1u,read-1u"], tmp_path) as program:
        program.wait_said("write-1u started")
        (tmp_path / "results").rename(tmp_path / "kept")
        (tmp_path / "results").write_text("no folder")
        assert program.wait_end() == 12, program.said()
    scenarios = json.loads(program.printed())["scenarios"]
    had_requests = [(scenario["name"], scenario["requests"] > 0) for scenario in scenarios]
    assert had_requests == [("write-1u", True), ("read-1u", True)]
    assert_cleaned(url)


@pytest.mark.heavy
def test_documents_on_standard_output_are_whole_in_any_locale(tmp_path):
    kept(tmp_path / "results", 0, label="Größe ✓")
    listed = run(["runs", "--json"], tmp_path, PYTHONIOENCODING="latin-1").stdout
    assert json.loads(listed)["runs"][0]["label"] == "Größe ✓"
    assert "Größe ✓" in run(["report", "latest", "-o", "-"], tmp_path, PYTHONIOENCODING="latin-1").stdout
