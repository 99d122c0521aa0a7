"""Every run that a release saved, in every form: a quantity has one value, nothing is said twice, and each command
that is advised would be accepted."""

import html
import re
import shlex
import shutil
from collections import Counter
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

import pytest

from confman_tui import docs
from confman_tui.commands.report_files import HTML, JUNIT, MARKDOWN, report_text
from confman_tui.commands.run_listing import _page_of, run_details_text
from confman_tui.core.errors import UsageError
from confman_tui.presentation.page import Remark, ResultPage
from confman_tui.presentation.printed_summary import brief_text
from confman_tui.presentation.tables.terminal import Terminal
from confman_tui.results.manifest import Manifest
from confman_tui.results.run_kind import RunKind
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse
from confman_tui.settings.command_table import DOCS
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.saved_runs.listing import RunRow, details_line
from confman_tui.tui.screens.result_dialog import head_block
from tests.support.pages import dashboard_line, unwrapped

pytestmark = pytest.mark.heavy

STORED = sorted((Path(__file__).parents[1] / "data/stored").glob("results-*"))
LOOK = ThemeStyles(True)
PATTERNS_BY_QUANTITY = {
    "write downtime": r"([\d.]+)(?: ± [\d.]+)? s write downtime",
    "client stall": r"client stall (?:≥ )?(\d+\.\d+) s",
    "stalled users": r"client stall (?:≥ )?[\d.]+ s \((\d+) users?\)",
    "lost": r"([\d,]+) of [\d,]+ acknowledged writes? lost",
    "acknowledged writes": r"of ([\d,]+) acknowledged writes? lost",
}
"""How a sentence states each, by the name of its tile if it has one. A form's first statement is on the whole run."""
COMMAND_BY_KIND = {RunKind.DRILL: "drill", RunKind.WATCH: "watch", RunKind.HUNT: "hunt", RunKind.SWEEP: "sweep"}
VALUES_BY_FLAG = {
    "--count": "100",
    "--users": "2",
    "--consistency": "linearizable",
    "--duration": "9",
    "--wait": "9",
    "--warmup": "2",
}
"""For advice that names a flag without a value."""


class ShownRun(NamedTuple):
    manifest: Manifest
    page: ResultPage
    text_by_form: dict[str, str]


def text_of_html(page):
    """Return the text outside the graphs, with a mark after each block."""
    without_pictures = re.sub(r"<(script|style|figure|svg)\b.*?</\1>", "", page, flags=re.DOTALL)
    lines = re.sub(r"</(td|th|li|p|div|h\d)>", " ¶ ", without_pictures)
    return html.unescape(re.sub("<[^>]+>", "", lines))


def text_of_terminal(text):
    """Return the text with a mark between the cells of a row, and between lines that are not wrapped."""
    return re.sub(r"(?<=\S)  +(?=\S)|\n(?=\S)", " ¶ ", text)


def forms_of(store, run, page):
    junit = ElementTree.fromstring(report_text(store, [run], JUNIT))
    details = head_block(page.folded(), *page.main_sections)(110, LOOK)
    forms = {
        "terminal": text_of_terminal(brief_text([page], "--verbose", Terminal(80))),
        "pipe": text_of_terminal(brief_text([page], "--verbose", None)),
        "runs show": text_of_terminal(run_details_text(run)),
        "runs show --verbose": text_of_terminal(run_details_text(run, verbose=True)),
        "details": text_of_terminal("\n".join(line.plain for line in details)),
        "verdict line": dashboard_line(page, LOOK),
        "history": details_line(RunRow(run.id, run.manifest)),
        "markdown": html.unescape(report_text(store, [run], MARKDOWN)).replace("**", ""),
        "html": text_of_html(report_text(store, [run], HTML)),
        "junit": " ¶ ".join(one.get("value") for one in junit.iter("property")),
    }
    return {form: unwrapped(text) for form, text in forms.items()}


@pytest.fixture(scope="module")
def shown_runs(tmp_path_factory):
    shown = {}
    for folder in STORED:
        store = RunStore(shutil.copytree(folder, tmp_path_factory.mktemp("stored") / folder.name))
        for run in store.stored(store.runs()):
            page = _page_of(run, verbose=False)
            shown[f"{folder.name}/{run.id}"] = ShownRun(run.manifest, page, forms_of(store, run, page))
    return shown


def values_by_quantity(shown):
    """Return, for each quantity, its values in the forms that state it and in its tile, which the others show."""
    tiles = {tile.name: re.search(r"\d[\d,.]*", tile.value) for tile in shown.page.head.tiles}
    found = {}
    for quantity, pattern in PATTERNS_BY_QUANTITY.items():
        stated = {form: re.search(pattern, text) for form, text in shown.text_by_form.items()}
        values = {form: match[1] for form, match in stated.items() if match}
        if tiles.get(quantity) and shown.manifest.kind is not RunKind.DRILL:  # a drill's tile has its median
            values["tile"] = tiles[quantity][0]
        found[quantity] = values
    return found


def contradictions(shown):
    found = {
        quantity: values for quantity, values in values_by_quantity(shown).items() if len(set(values.values())) > 1
    }
    for tile in shown.page.head.tiles:
        if tile.name in ("throughput", "p99") and (number := re.search(r"\d[\d,.]*", tile.value)):
            without = [form for form, text in shown.text_by_form.items() if form != "history" and number[0] not in text]
            found |= {tile.name: without} if without else {}
    return found


def said_twice(shown):
    """Return the warnings and notes that a form repeats. The timeline may add when one of them happened."""
    events = " ".join(" ".join(row) for row in shown.page.events.table.rows)
    causes = [unwrapped(remark.cause) for remark in shown.page.remarks if remark.status != "passed"]
    return [
        (form, cause)
        for cause in causes
        for form, text in shown.text_by_form.items()
        if text.count(cause) > 1 + events.count(cause)
    ]


def advised_arguments(shown):
    """Return the arguments of each command that the page advises, or of the run's own command with an advised flag."""
    cluster = shown.manifest.cluster
    # The plug-in of a stored run is not installed. Like Confman, it has no levels of consistency.
    system = ["--system", cluster.system.lower()] if cluster.system in ("etcd", "Consul", "Vault") else []
    own_command = [COMMAND_BY_KIND.get(shown.manifest.kind, "--headless"), *system]
    advised = [shlex.split(line)[1:] for line in shown.page.repeat_commands if system or cluster.system == "Confman"]
    remedies = [caveat.partition(": use ")[2] for caveat in shown.page.caveats]
    for advice in [*(remark.next_step for remark in shown.page.remarks), *remedies]:
        for command in re.findall("`([^`]*)`", advice):
            words = shlex.split(command.removeprefix("confman-tui "))
            advised.append([*own_command, *words] if words[0].startswith("--") else words)
        for flag, value in re.findall(r"(--[a-z-]+)(?: (\d\w*|leader|'[^']*'))?", re.sub("`[^`]*`", "", advice)):
            advised.append([*own_command, flag, *filter(None, [value.strip("'") or VALUES_BY_FLAG.get(flag)])])
    return advised


def refusals(shown):
    found = []
    for arguments in advised_arguments(shown):
        try:
            parsed = parse(arguments)
            if parsed.command != DOCS:
                resolve(parsed.command, parsed.flags, {}, arguments=parsed.words)
            elif docs.explain(" ".join(parsed.words)) is None:
                found.append(f"{shlex.join(arguments)}: not in the manual")
        except UsageError as error:
            found.append(f"{shlex.join(arguments)}: {error}")
    return found


@pytest.mark.parametrize("faults_of", [contradictions, said_twice, refusals])
def test_every_saved_run_in_every_form(shown_runs, faults_of):
    assert {name: faults for name, shown in shown_runs.items() if (faults := faults_of(shown))} == {}


def test_the_saved_runs_state_each_quantity_in_several_forms_and_give_advice(shown_runs):
    compared = Counter()
    for shown in shown_runs.values():
        compared.update(quantity for quantity, values in values_by_quantity(shown).items() if len(values) > 3)
    assert all(compared[quantity] >= 5 for quantity in PATTERNS_BY_QUANTITY), compared
    assert sum(len(advised_arguments(shown)) for shown in shown_runs.values()) > 50


def test_another_value_a_repetition_and_a_refused_flag_are_noticed(shown_runs):
    drill = shown_runs["results-12/2027-01-04T16.46.14-drill-small"]
    forms = drill.text_by_form
    rounded = drill._replace(text_by_form=forms | {"history": forms["history"].replace("2.42 s", "2.4 s")})
    assert list(contradictions(rounded)) == ["client stall"]

    warning = Remark("stale reads", "warning", "9 reads were stale", "use --consistency")
    advised = drill._replace(page=replace(drill.page, warnings=(warning,)))
    [refusal] = refusals(advised)
    assert refusal.startswith("drill --consistency linearizable: ")

    repeated = advised._replace(text_by_form={"pipe": "▲ 9 reads were stale · 9 reads were stale"})
    assert said_twice(repeated) == [("pipe", "9 reads were stale")]
