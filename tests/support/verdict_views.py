"""What each view of a kept run says of how it ended."""

import json
import os
import re
from pathlib import Path
from unittest.mock import patch
from xml.etree import ElementTree

from confman_tui.commands.report_files import HTML, JUNIT, MARKDOWN, report_text
from confman_tui.commands.saved_runs import run_runs
from confman_tui.core.errors import Bottleneck
from confman_tui.results.verdict import label_of
from confman_tui.settings import resolve
from confman_tui.storage.runs.run_store import LATEST, RunStore


def said_by_all(output_dir: Path, run: str = LATEST, wrong_nodes: str = "") -> tuple[str, int]:
    """The state with the first reason, and the exit code, which are the same in the list, ``runs --json``, the badge of
    the HTML report, Markdown, JUnit and the run's own document. Returns them as users read them.
    A headline also names the ``wrong_nodes``."""
    store = RunStore(output_dir)
    held = store.find(run)
    kind = "drill.json" if held.manifest.kind == "drill" else "summary.json"
    document = held.document(kind)
    reason = next(iter(document["reasons"]), None)
    whole = document["state"] if reason is None else f"{document['state']}: {reason['word']}"
    with patch.dict(os.environ, COLUMNS="500"):  # a narrow list leaves the reasons out
        listed = run_runs(resolve("runs", {"output-dir": str(output_dir)}, {}, arguments=("list",)).settings)[0]
    [row] = [entry for entry in re.split(r"\n(?! )", listed) if entry.split()[0] == held.id]
    as_json = run_runs(
        resolve("runs", {"output-dir": str(output_dir), "json": True}, {}, arguments=("list",)).settings
    )[0]
    [figures] = [one["figures"] for one in json.loads(as_json)["runs"] if one["id"] == held.id]
    badge = re.search(r'class="verdict \w+">(?:. )?([^<]*)<', report_text(store, [held], HTML))
    suite = next(ElementTree.fromstring(report_text(store, [held], JUNIT)).iter("testsuite"))
    junit = {one.get("name"): one.get("value") for one in suite.iter("property")}
    labels = [label_of(word, Bottleneck(figures["bottleneck"])) for word in whole.split(": ", 1)]
    shown, headline = ": ".join(labels), labels[0] if reason is None else "{} ({})".format(*labels)
    if wrong_nodes:
        headline = f"{labels[0]} ({labels[1]} on {wrong_nodes})"
    assert badge is not None
    assert shown in re.split(r"\s{2,}| · ", row), row
    assert ": ".join([figures["state"], *figures["reasons"][:1]]) == whole
    assert badge[1] == headline, badge[1]
    assert f" {headline}**" in report_text(store, [held], MARKDOWN)
    assert ": ".join(filter(None, (junit["state"], junit["reason"]))) == whole
    assert {figures["exit_code"], int(junit["exit_code"] or 0)} == {document["exit_code"]}
    return shown, document["exit_code"]
