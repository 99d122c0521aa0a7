"""A Locust or Textual that lacks a private name is refused at start-up, in one sentence."""

import subprocess
import sys

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.core.private_names import require_private_names
from tests.support.program import HEADLESS_DEMO, environment


@pytest.mark.parametrize("name", ["json:_gone", "json._gone:x", "json:Gone.x", "json:JSONDecoder._gone"])
def test_a_missing_module_class_or_attribute_is_named(name):
    require_private_names("Locust", ["json:_default_encoder", "json:JSONDecoder.memo"], oldest="1.0", newest="1.1")
    with pytest.raises(UsageError, match=rf"^Locust 2\.\S+ lacks {name.replace(':', '.')}, .* 1\.0 to 1\.1\.x work"):
        require_private_names("Locust", [name], oldest="1.0", newest="1.1")


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("change", "arguments", "sentence"),
    [
        (
            "import os; os.environ['LOCUST_SKIP_MONKEY_PATCH'] = '1'; import locust.runners as m; "
            "del m.WorkerRunner._send_stats",
            HEADLESS_DEMO,
            "WorkerRunner._send_stats, which confman-tui needs; versions 2.47 to",
        ),
        (
            "import textual.drivers.linux_driver, textual._xterm_parser as m; del m.BRACKETED_PASTE_END; "
            "sys.stdin.isatty = sys.stdout.isatty = sys.stderr.isatty = lambda: True",
            ["--demo"],
            "BRACKETED_PASTE_END, which confman-tui needs; versions 8.2.5 to",
        ),
    ],
    ids=["locust", "textual"],
)
def test_the_program_says_which_versions_work(change, arguments, sentence, tmp_path):
    code = f"import sys; {change}; from confman_tui.__main__ import main; main()"
    done = subprocess.run(
        [sys.executable, "-c", code, *arguments],
        env=environment(tmp_path, TERM="xterm-256color"),
        cwd=tmp_path,
        capture_output=True,
        text=True,
        timeout=120,
    )
    assert (done.returncode, "Traceback" in done.stderr) == (2, False), done.stderr
    assert sentence in done.stderr.splitlines()[-1]
