"""README and pages say what the program has: its keys, exit codes and flags, and lines that the command line takes."""

import re
import shlex
import subprocess
from pathlib import Path

import pytest

from confman_tui import __version__, docs
from confman_tui.core.errors import EXIT_CODES, EXIT_ORDER
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse
from confman_tui.settings.command_table import DOCS, SUBCOMMANDS
from confman_tui.settings.help import help_text
from confman_tui.settings.options import SETTINGS
from confman_tui.settings.scenarios import CATALOGUE
from confman_tui.tui.keys.table import dashboard_keys, format_key
from tests.support.launches import write_manual_files, write_program
from tests.support.needed_programs import need

TOP = Path(__file__).parent.parent
PAGES = {
    path.relative_to(TOP).as_posix(): path.read_text(encoding="utf-8")
    for pattern in ("README.md", "confman_tui/docs/*.md", ".github/*.md", "tests/benchmarks/README.md")
    for path in sorted(TOP.glob(pattern))
}
README = PAGES["README.md"]
MANUAL = {Path(page).stem: text for page, text in PAGES.items() if page.startswith("confman_tui/")}
FENCED = re.compile(r"^ *```\w*\n(.*?)^ *```$", flags=re.DOTALL | re.MULTILINE)


def shell_lines():
    """The command lines of this program in the blocks that may be copied."""
    blocks = (block.replace("\\\n", "") for text in PAGES.values() for block in FENCED.findall(text))
    lines = {line.strip().removeprefix("$ ") for block in blocks for line in block.splitlines()}
    return sorted(line for line in lines if line.startswith("confman-tui "))


def test_every_key_has_one_row_of_its_own():
    tables = MANUAL["dashboard"].partition("## Keys")[2]
    cells = [cell for cell in re.findall(r"^\| (.+?) \|", tables, flags=re.MULTILINE) if cell != "key"]
    keys = {format_key(action.key).replace("−", "-") for action in dashboard_keys().actions if action.key}
    keys |= {"A", "tab", "esc", "home", "end", "pgup", "pgdn", "↑", "↓", "^L"}
    assert sorted(cells) == sorted(f"`{key}`" for key in keys)


def test_the_three_pages_on_the_dashboard_stay_short():
    assert sum(len(MANUAL[topic].split()) for topic in ("start", "dashboard", "elections")) <= 3_500


def test_the_readme_has_the_default_scenarios_with_their_keys_and_lengths():
    rows = re.findall(r"^\| `(\d)` \| (\S+) \| .* for (\d+) s \|$", README, flags=re.MULTILINE)
    defaults = [scenario for scenario in CATALOGUE if scenario.in_suite]
    assert rows == [(scenario.key, scenario.name, f"{scenario.duration_s:g}") for scenario in defaults]


def test_the_manual_has_every_scenario_with_its_users_and_length():
    rows = re.findall(r"^\| (\S+) \| (\d+) \| (\d+) \|", MANUAL["load"], flags=re.MULTILINE)
    assert sorted(rows) == sorted((one.name, str(one.users), f"{one.duration_s:g}") for one in CATALOGUE)


def test_every_exit_code_has_its_row():
    exit_codes = MANUAL["commands"].partition("## Exit codes")[2]
    rows = re.findall(r"^\| (\d+) \|", exit_codes, flags=re.MULTILINE)
    assert set(EXIT_CODES) == {int(code) for code in rows}
    assert ", ".join(map(str, EXIT_ORDER)) in " ".join(exit_codes.split())


def test_the_readme_links_to_the_manuals_index_and_to_every_page_outside_it():
    linked = set(re.findall(r"\]\(([^)#]+)", README))
    outside = {page for page in PAGES if not page.startswith("confman_tui/")} - {"README.md"}
    assert {"confman_tui/docs/index.md", *outside} <= linked


@pytest.mark.parametrize("topic", re.findall(r"^\| \[([\w-]+)]", MANUAL["index"].partition("## Reference")[0], re.M))
def test_a_guide_or_concept_begins_with_a_question_a_command_and_its_output(topic):
    before, example = MANUAL[topic].split("```")[:2]
    assert "?" in before.split("\n\n")[1]
    assert "\n## " not in before
    language, command, *output = example.splitlines()
    assert (language, command[:2]) == ("console", "$ ")
    assert output


def test_every_page_of_the_manual_is_in_its_index():
    assert sorted(docs.topics()) == sorted(MANUAL)


@pytest.mark.parametrize("topic", MANUAL)
def test_an_installed_page_links_only_to_installed_pages_and_the_web(topic):
    assert re.findall(r"\]\((?!https://)[^)]*\)", FENCED.sub("", docs.plain_text(topic))) == []


@pytest.mark.parametrize("command", [command for command in SUBCOMMANDS if command != DOCS])
def test_the_help_of_a_command_names_a_page_that_has_it(command):
    (topic,) = re.findall(r"confman-tui docs (\w+)", help_text(command))
    assert re.search(rf"(`|confman-tui ){command}\b", MANUAL[topic])


def test_the_changelog_begins_with_this_version():
    assert re.findall(r"^## \[(\d.+?)\]", PAGES[".github/CHANGELOG.md"], flags=re.MULTILINE)[0] == __version__


def test_the_changelog_has_only_the_usual_headings():
    headings = re.findall(r"^### (.+)", PAGES[".github/CHANGELOG.md"], flags=re.MULTILINE)
    assert set(headings) <= {"Added", "Changed", "Fixed", "Security"}


@pytest.mark.parametrize("page", [page for page in PAGES if "CHANGELOG" not in page])
def test_every_flag_named_exists(page):
    prose = FENCED.sub("", PAGES[page])
    # what stands beside another program's name is that program's flag
    named = set(re.findall(r"`(?:confman-tui [^`]*?)?(--[a-z-]+)", prose))
    others = {"--help", "--help-keys", "--help-thresholds", "--help-all", "--version"}
    # of pytest, of Locust and of the benchmarks
    foreign = {"--linters", "--hypothesis-profile", "--snapshot-update", "--host", "--quick", "--warm", "--rounds"}
    foreign |= {"--time-limit"}
    foreign |= {"--name", "--grace-period", "--enable-grpc-gateway", "--listen-client-http-urls"}  # etcd, kubectl
    foreign |= {"--force-new-cluster", "--max-concurrent-streams"}
    if page.endswith(("locustfiles.md", "cases.md", "commands.md")):
        foreign |= {"--stop-timeout", "--config-users", "--spawn-rate", "--run-time", "--reset-stats", "--processes"}
        foreign |= {"--master", "--worker", "--csv", "--html", "--print-stats", "--logfile", "--exit-code-on-error"}
        foreign |= {"--list", "--show-task-ratio", "--show-task-ratio-json"}
    assert named <= {flag for setting in SETTINGS for flag in (setting.flag, setting.alias)} | others | foreign


@pytest.mark.parametrize("line", shell_lines())
def test_a_line_that_may_be_copied_is_one(line, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, text in re.findall(
        r"as `(\w+\.toml)`.*?```toml\n(.*?)```", MANUAL["howto"] + MANUAL["systems"], flags=re.DOTALL
    ):
        Path(name).write_text(text, encoding="utf-8")
    Path("shop.py").touch()
    write_manual_files(tmp_path)
    write_program(Path("bin/etcd"), "")
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=":")
    write_program(Path("bin/Release/net10.0/Confman.Api.dll"), "")
    line = line.replace("$NODES", "127.0.0.1:1,127.0.0.1:2,127.0.0.1:3")
    words = shlex.split(line.partition(" > ")[0].removesuffix("&"), comments=True)
    parsed = parse(words[1:])
    exported = dict(re.findall(r"^export (\w+)=(\S+)$", MANUAL["settings"], flags=re.MULTILINE))
    resolve(parsed.command, parsed.flags, exported, tmp_path / "config.toml", None)


def pasted_commands(text):
    """Yield the page's blocks of commands, and the commands of its transcripts."""
    for language, block in re.findall(r"^ *```(\w*)\n(.*?)^ *```$", text, flags=re.DOTALL | re.MULTILINE):
        if language == "console":
            yield from re.findall(r"^\$ (.+)", block.replace("\\\n", ""), flags=re.MULTILINE)
        elif language == "sh" or (not language and re.match(r"\s*(confman-tui|python3?|uvx?|export) ", block)):
            yield block


@pytest.mark.parametrize("page", PAGES)
def test_its_commands_can_be_pasted_into_zsh_and_bash(page):
    """At zsh's prompt, ``#`` starts no comment, a pattern without a match is an error, and ``=word`` is a path."""
    commands = "\n".join(pasted_commands(PAGES[page]))
    unquoted = re.sub(r"'[^']*'|\"[^\"!]*\"|\$!", "x", commands)
    assert re.findall(r".*(?:[#*?\[!]| =).*", unquoted) == []
    for shell in ("bash", "zsh"):
        need(shell)
        subprocess.run([shell, "-n"], input=commands, text=True, check=True)


def test_there_are_such_lines():
    assert len(shell_lines()) >= 15


@pytest.mark.parametrize("page", PAGES)
def test_its_links_exist(page):
    for target in re.findall(r"\]\(([^)]+)\)", FENCED.sub("", PAGES[page])):
        if "://" in target:
            continue
        path, _, anchor = target.partition("#")
        found = (TOP / page).parent / path if path else TOP / page
        assert found.exists(), target
        if anchor:
            headings = re.findall(r"^#+ (.+)$", found.read_text(encoding="utf-8"), flags=re.MULTILINE)
            assert anchor in {re.sub(r"[^\w -]", "", one.lower()).replace(" ", "-") for one in headings}, target


def test_the_command_for_ci_is_found_as_it_looks_for_it():
    """`.ci/run` takes the first block after the mark."""
    block = README.partition("<!-- test command -->")[2].split("```")[1].strip()
    assert block.startswith('python3 -m venv "${VENV:=.venv}" && ')
    assert block.endswith('"$VENV/bin/pytest" -q')
