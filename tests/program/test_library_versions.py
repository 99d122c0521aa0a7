"""A Locust or Textual that lacks a private name is refused at start-up, in one sentence."""

import ast
import re
import subprocess
import sys
from importlib import import_module
from itertools import chain
from pathlib import Path

import pytest

import confman_tui
from confman_tui.core.errors import UsageError
from confman_tui.core.private_names import require_private_names
from confman_tui.load.locust_support.locust_setup import prepare_locust
from tests.support.program import HEADLESS_DEMO, environment


@pytest.mark.parametrize("name", ["json:_gone", "json._gone:x", "json:Gone.x", "json:JSONDecoder._gone"])
def test_a_missing_module_class_or_attribute_is_named(name):
    require_private_names("Locust", ["json:_default_encoder", "json:JSONDecoder.memo"], oldest="1.0", newest="1.1")
    with pytest.raises(UsageError, match=rf"^Locust 2\.\S+ lacks {name.replace(':', '.')}, .* 1\.0 to 1\.1\.x work"):
        require_private_names("Locust", [name], oldest="1.0", newest="1.1")


PACKAGE = Path(confman_tui.__file__).parent


def foreign_private_names(source):
    """Return the private attributes that the code uses, and doesn't define."""
    used = set()
    defined = set()
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            defined.add(node.name)
        elif isinstance(node, ast.Attribute) and node.attr.startswith("_") and not node.attr.endswith("__"):
            is_own = isinstance(node.ctx, ast.Store) and ast.unparse(node.value) == "self"
            (defined if is_own else used).add(node.attr)
    return used - defined


def patched_imports(source):
    """Return the assignments to an attribute or item of something that the code has imported from a library."""
    tree = ast.parse(source)
    imported = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.Import | ast.ImportFrom) and "confman_tui" not in ast.unparse(node):
            imported |= {alias.asname or alias.name.partition(".")[0] for alias in node.names}
    patches = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute | ast.Subscript) and isinstance(node.ctx, ast.Store):
            owner = ast.unparse(node.value).removeprefix("vars(").rstrip(")")
            if owner.partition(".")[0] in imported:
                patches.add(owner)
    return patches


def test_the_searches_find_what_is_planted():
    source = "import a.b\nfrom c import D\na.b.x = D.y = vars(a)['z'] = own.x = self._own = app._foreign + self._own"
    assert (patched_imports(source), foreign_private_names(source)) == ({"a", "a.b", "D"}, {"_foreign"})


@pytest.mark.parametrize(
    "name",
    ["load.locust_support.locust_hacks", "load.transport.node_socket", "tui.textual_hacks", "core.machine.processes"],
)
def test_each_private_name_is_listed(name):
    prepare_locust()
    module = import_module(f"confman_tui.{name}")
    listed = {reference.replace(":", ".").rpartition(".")[2] for reference in module.PRIVATE_NAMES}
    optional = chain.from_iterable(getattr(module, "_PARTIAL_UPDATE_NAMES", {}).values())
    assert foreign_private_names(Path(module.__file__).read_text()) - {*listed, *optional} == set()


@pytest.mark.heavy
def test_no_other_module_patches_a_library_or_inspects_its_caller():
    settings_of_python = {"sys", "os.environ", "os.environb"}
    patching = {}
    for path in PACKAGE.rglob("*.py"):
        source = path.read_text()
        assert not re.search(r"currentframe|_getframe|inspect\.stack|\.f_back", source), path
        assert not re.search(r"sys\.modules\)?\.(setdefault|update)|sys\.modules\)\[", source), path
        if not path.name.endswith("_hacks.py") and (patches := patched_imports(source) - settings_of_python):
            patching[str(path.relative_to(PACKAGE))] = patches
    assert patching == {
        "core/event_loop.py": {"os"},  # a function that fails under some kernels
        "systems/registry.py": {"sys.modules"},  # the user's plug-in
    }


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("change", "arguments", "sentence"),
    [
        (
            "import os; os.environ['LOCUST_SKIP_MONKEY_PATCH'] = '1'; import locust.runners as m; "
            "del m.WorkerRunner._send_stats",
            [*HEADLESS_DEMO, "--demo-nodes", "1"],
            "WorkerRunner._send_stats, which confman-tui needs; versions 2.47 to",
        ),
        (
            "import textual.drivers.linux_driver, textual._xterm_parser as m; del m.BRACKETED_PASTE_END; "
            "sys.stdin.isatty = sys.stdout.isatty = sys.stderr.isatty = lambda: True",
            ["--demo", "--demo-ports", "auto", "--demo-nodes", "1"],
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
