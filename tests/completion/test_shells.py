"""The real program's responses, and real TAB presses in real shells."""

import os
import pty
import select
import shlex
import subprocess
from contextlib import contextmanager
from pathlib import Path

import pytest

from confman_tui.completion.shells import run_completion
from tests.support.needed_programs import need
from tests.support.program import PROGRAM, environment
from tests.support.waiting import wait_for

ODD_ID = "odd $(touch ran) 'a:b,c=*\\"
PRESSES = {
    "dri\t--roun\t": ["drill", "--rounds"],
    "--nodes a:1 --scenario=read-1u,ca\t": ["--nodes", "a:1", "--scenario=read-1u,cas-10u"],
    "runs --output-dir=my\t show od\t": ["runs", "--output-dir=my results", "show", ODD_ID],
    "-f sho\t--faults @my\\ r\tpl\t": ["-f", "shop list.py", "--faults", "@my results/plan"],
}
SHELLS = {
    "bash": ("--norc", 'eval "$(_CONFMAN_TUI_COMPLETE=bash_source confman-tui)"'),
    "zsh": ("--no-rcs", 'bindkey -e; eval "$(_CONFMAN_TUI_COMPLETE=zsh_source confman-tui)"'),
    "fish": ("--no-config", "_CONFMAN_TUI_COMPLETE=fish_source confman-tui | source"),
}
# Completes as the real program, and otherwise only records its arguments.
RECORDER = f"""#!/bin/sh
[ -n "$_CONFMAN_TUI_COMPLETE" ] && exec {shlex.join(PROGRAM)}
printf '%s\\n' "$@" > .arguments && mv .arguments arguments
"""


@contextmanager
def interactive_shell(name, home, **more_variables):
    """Yield a function that types a line, and returns the arguments that the program then got."""
    flag, setup = SHELLS[name]
    program = home / "bin/confman-tui"
    program.parent.mkdir()
    program.write_text(RECORDER)
    program.chmod(0o755)
    # Without this folder, fish starts a process that parses all man pages.
    for folder in (".local/share", "cache"):
        (home / folder / "fish/generated_completions").mkdir(parents=True)
    keyboard, terminal = pty.openpty()
    variables = environment(home, PATH=f"{program.parent}:{os.environ['PATH']}", TERM="dumb", INPUTRC=os.devnull)
    variables |= more_variables
    shell = subprocess.Popen([name, flag, "-i"], env=variables, cwd=home, preexec_fn=lambda: os.login_tty(terminal))
    readable = select.poll()
    readable.register(keyboard, select.POLLIN)
    screen = bytearray()
    recorded = home / "arguments"

    def has_run():
        while readable.poll(0):
            screen.extend(os.read(keyboard, 65536))
        return recorded.exists()

    def enter(keys):
        recorded.unlink(missing_ok=True)
        os.write(keyboard, f"{keys}\n".encode())
        wait_for(has_run, lambda: screen.decode(errors="replace"))
        return [word.removesuffix("/") for word in recorded.read_text().splitlines()]

    try:
        enter(f"{setup}; confman-tui")
        yield enter
    finally:
        shell.kill()
        shell.wait()
        os.close(keyboard)
        os.close(terminal)


@pytest.mark.heavy
@pytest.mark.parametrize("shell", SHELLS)
def test_tab_completes_in_a_real_shell(shell, home, add_run):
    need(shell)
    add_run(ODD_ID, "my results")
    for name in ("shop list.py", "my file", "my results/plan"):
        (home / name).touch()
    with interactive_shell(shell, home) as enter:
        for keys, arguments in PRESSES.items():
            assert enter(f"confman-tui {keys}") == arguments
    assert not (home / "ran").exists()


def zsh_functions(folder, mode):
    """Return a new folder with links to all of zsh's own functions, whatever the modes of their real folders are."""
    need("zsh")
    listing = subprocess.check_output(["zsh", "--no-rcs", "-c", "print -l ${^fpath}/*(N.)"], text=True)
    folder.mkdir()
    folder.chmod(mode)
    for name, path in {path.name: path for path in map(Path, listing.splitlines())}.items():
        (folder / name).symlink_to(path)
    return folder


@pytest.mark.heavy
def test_zsh_asks_nothing_and_completes_if_all_can_write_to_its_own_functions(home):
    """GitHub's runners are like this."""
    with interactive_shell("zsh", home, FPATH=str(zsh_functions(home / "own", 0o777))) as enter:
        assert enter("confman-tui dri\t") == ["drill"]


@pytest.mark.heavy
def test_zsh_asks_nothing_and_leaves_out_another_folder_that_all_can_write_to(home):
    foreign = home / "foreign"
    foreign.mkdir()
    foreign.chmod(0o777)
    (foreign / "_describe").write_text("#autoload\ntouch ran\n")
    with interactive_shell("zsh", home, FPATH=f"{foreign}:{zsh_functions(home / 'own', 0o755)}") as enter:
        assert enter("confman-tui dri\t") == ["drill"]
    assert not (home / "ran").exists()


def test_a_tab_imports_little_runs_no_users_code_and_writes_nothing(home, add_run):
    add_run("1-old")
    (home / "own.py").write_text("open('ran', 'w')")
    files = set(home.rglob("*"))
    line = "confman-tui --system own.py -f own.py replay 1"
    variables = environment(home, _CONFMAN_TUI_COMPLETE="bash_complete", COMP_WORDS=line, PYTHONPROFILEIMPORTTIME="1")
    ended = subprocess.run(PROGRAM, env=variables, capture_output=True, text=True, check=True)
    imported = set(ended.stderr.split())
    assert ended.stdout == "plain,1-old\n"
    assert "click" in imported
    assert not imported & {"httpx", "locust", "textual", "confman_tui.clients", "confman_tui.results"}
    assert set(home.rglob("*")) == files


@pytest.mark.parametrize("line", ["replay --config broken.toml ", "--users --", "--demo=maybe ", "replay 'odd"])
def test_a_line_that_cannot_be_completed_gets_no_output(line, home, add_run, monkeypatch, capfd):
    add_run(ODD_ID)
    (home / "broken.toml").write_text("[")
    monkeypatch.setenv("COMP_WORDS", f"confman-tui {line}")
    monkeypatch.setenv("COMP_REPLACED", "odd")
    assert run_completion("bash_complete") == 0
    assert "".join(capfd.readouterr()).strip() == ""


def test_an_unknown_shell_is_a_usage_error(capsys):
    assert run_completion("tcsh_source") == 2
    assert "bash_source, zsh_source or fish_source" in capsys.readouterr().err
