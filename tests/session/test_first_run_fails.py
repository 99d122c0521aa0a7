"""A failure in the first of several runs leads every view of them, although the later runs pass."""

import re
from pathlib import Path
from xml.etree import ElementTree

import pytest

from confman_tui.commands.report_files import report_text
from confman_tui.commands.run_listing import page_of_suite
from confman_tui.core.errors import EXIT_DATA_LOSS
from confman_tui.presentation.building.saved import saved_page
from confman_tui.presentation.building.session_page import session_page
from confman_tui.presentation.printed_summary import session_text
from confman_tui.presentation.tables.terminal import PLAIN
from confman_tui.results.suites import suites_among
from confman_tui.results.verdict import verdict_of
from confman_tui.storage.runs.run_data import load_with_earlier_repeats
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.screens.result_dialog import head_block
from tests.support.lying_servers import losing_write
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]
FLAGS = {
    "suite": "--duration 1",
    "repeats": "--scenario write-1u --duration 1 --repeat 2",
    "series": "--scenario write-1u --users 1,2 --step 1",
}
FILE_BY_FORMAT = {"html": "all.html", "markdown": "all.md", "junit": "all.xml"}


def first_verdict(report, format):
    if format == "html":
        return re.search(r'class="verdict \w+">(.*?)<', report)[1]
    if format == "junit":
        return ElementTree.fromstring(report).find(".//property[@name='verdict']").get("value")
    return report.splitlines()[0]


def first_verdict_in_file(file, format):
    return first_verdict(Path(file).read_text(encoding="utf-8"), format)


def saved_runs_and_page(store, kind):
    """Return the runs of the command's row in the run history, and the page that its details show."""
    if kind == "suite":
        (suite,) = suites_among(store.runs())
        return store.stored(suite.last_repeats.values()), page_of_suite(store, suite)
    run = store.find("latest")
    return [run], saved_page(load_with_earlier_repeats(run))


@pytest.mark.parametrize("kind", FLAGS)
async def test_a_lost_write_in_the_first_run_is_in_every_first_line(kind):
    reports = " ".join(f"--report {file}" for file in FILE_BY_FORMAT.values())
    async with SimulatedCluster(rule=losing_write(3)) as cluster:
        ended = await run_command(f"{FLAGS[kind]} --wait 5 {reports}", cluster)
    command = ended.session.result
    first, *later = (verdict_of(run).exit_code for run in command.runs)
    assert (ended.exit_code, first, set(later)) == (EXIT_DATA_LOSS, EXIT_DATA_LOSS, {0})

    store = RunStore(Path("results"))
    runs, page = saved_runs_and_page(store, kind)
    first_lines = {
        "summary": ended.stdout.splitlines()[0],
        "dashboard's summary": session_text(session_page(command), "", PLAIN).splitlines()[0],
        "details": head_block(page.folded())(80, ThemeStyles(True))[0].plain,
    }
    for format, file in FILE_BY_FORMAT.items():
        first_lines[file] = first_verdict_in_file(file, format)
        first_lines[f"report as {format}"] = first_verdict(report_text(store, runs, format), format)
    assert {view: line for view, line in first_lines.items() if not re.match(r"\W*failed \(1 write lost", line)} == {}
