"""A server's error response reaches every view of a run, as text."""

from pathlib import Path

import pytest

from confman_tui.commands.report_files import HTML, JUNIT, MARKDOWN, report_text
from confman_tui.commands.saved_runs import run_runs
from confman_tui.core.secret import remember
from confman_tui.presentation.renderers.markdown import escape_markdown
from confman_tui.settings import resolve
from confman_tui.storage.runs.run_store import LATEST, RunStore
from tests.support.lying_servers import Whole
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation"), pytest.mark.heavy]
REPLY = "Replication failed: <i>[red]slow|disk (hidden) (value)"


class TalkativeServers(Whole):
    """Leaves some early writes unconfirmed, and quotes a secret and the value."""

    def __init__(self):
        super().__init__(self._outcome_of_write)

    def _outcome_of_write(self, cluster, number, namespace, key, value):
        self._value = value
        return "unknown" if 120 < number < 130 and key.startswith("key-") else None

    async def _answer(self, node, method, path, body):
        status, document, location = await super()._answer(node, method, path, body)
        if status == 503:
            document["detail"] = f"<i>[red]slow|disk\x1b[2J\nswordfish {self._value}"
        return status, document, location


@pytest.mark.parametrize("flags", ["", "--repeat 2"])
async def test_every_view_quotes_the_reply_and_none_says_not_replicated(flags):
    remember(["swordfish"])
    async with TalkativeServers() as cluster:
        ended = await run_command(f"--scenario write-10u --duration 2 --json {flags}", cluster)
    (scenario,) = ended.document["scenarios"]
    first_run = (scenario["parts"] or [scenario])[0]
    (reply,) = first_run["server_replies"]
    assert (reply["cause"], reply["text"]) == ("not_replicated", REPLY)
    assert first_run["error_texts"] == {"503 not replicated": reply["count"]}

    store = RunStore(Path("results"))
    html, markdown, junit = (report_text(store, [store.find(LATEST)], format) for format in (HTML, MARKDOWN, JUNIT))
    shown, _ = run_runs(resolve("runs", {}, {}, arguments=("show", LATEST)).settings)
    assert REPLY in shown
    assert REPLY.replace("<i>", "&lt;i&gt;") in html
    assert escape_markdown(REPLY) in markdown
    for text in (shown, html, markdown, junit, ended.stderr):
        assert "not replicated" not in " ".join(text.split())
