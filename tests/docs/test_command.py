"""``confman-tui docs`` in a pipe and on a terminal."""

import signal

import pytest

from confman_tui import cli, docs
from confman_tui.docs.search import search, sections_of
from confman_tui.settings.command_table import SUBCOMMANDS
from confman_tui.settings.options import SETTINGS
from tests.support.terminal import TerminalProgram


@pytest.mark.parametrize("words", [["flags"], ["FLAGS.md"]])
def test_a_pipe_gets_text_without_comments_and_link_targets(small_manual, capsys, words):
    assert cli.main(["docs", *words]) == 0
    assert capsys.readouterr().out == "| flag | meaning |\n|---|---|\n| `--a` | p99<5 \\| drills (docs faults); b |\n"


def test_the_index_needs_no_topic_and_no_valid_settings(small_manual, capsys, monkeypatch):
    monkeypatch.setenv("CONFMAN_BENCH_USERS", "many")
    assert cli.main(["docs"]) == 0
    assert capsys.readouterr().out == "# Manual\n\nFaults, [a site](https://example.com/a.md) and flags.\n"


@pytest.mark.parametrize("words", [["nothing"], ["../docs/faults"], ["faults", "nothing"]])
def test_an_unknown_topic_gets_the_topics(small_manual, capsys, words):
    assert cli.main(["docs", *words]) == 2
    assert capsys.readouterr() == (
        "",
        "confman-tui: the manual has nothing on that; the topics are index, faults, flags\n",
    )


@pytest.mark.parametrize(
    ("words", "first_line"),
    [
        (["drill"], "## Drills"),
        (["watch"], "## Watch"),
        (["check"], "# Checks and histories"),
        (["Exit", "codes"], "## Exit codes"),
        (["install"], "# Installing and upgrading"),
        (["upgrade"], "## Upgrade"),
        (["k6"], "### Coming from Locust or k6"),
        (["kubernetes"], "### Kubernetes"),
        (["defrag"], "## Defragment etcd after a run"),
        (["grafana"], "## Grafana"),
        (["pandas"], "## Read a timeline with pandas"),
        (["snapshot"], 'snapshots: see "Snapshots".'),
        (["Why did writes stop for a second?"], "## Why did writes stop for a second?"),
    ],
)
def test_a_command_or_a_heading_gets_its_section(capsys, words, first_line):
    assert cli.main(["docs", *words]) == 0
    assert capsys.readouterr().out.splitlines()[0] == first_line


@pytest.mark.parametrize(
    ("words", "usage", "heading"),
    [
        ("--warmup", "--warmup TIME", "## Users, rates and series"),
        ("warmup", "--warmup TIME", "## Users, rates and series"),
        ("--warm-up", "--warmup TIME", "## Users, rates and series"),
        ("count", "--count N", "## A number of requests"),
        ("keep-alive", "--keepalive TIME", "## Routing"),
        ("-u", "-u, --users N[,N…]", "## Users, rates and series"),
        ("--cacert", "--ca-file FILE", "## Connecting"),
        ("fault_cmd", "--fault-cmd CMD", "## Fault commands"),
        ("--verify", "--verify all|sample:N|off", "## Durability"),
    ],
)
def test_a_flag_gets_its_own_row_and_then_the_section_that_explains_it(capsys, words, usage, heading):
    assert cli.main(["docs", words]) == 0
    row, commands, _, section, *_ = capsys.readouterr().out.splitlines()
    assert row.startswith(f"{usage}: ")
    assert commands.startswith("For: the dashboard, --headless, ")
    assert section == heading


def test_a_flag_that_no_section_explains_gets_its_row_without_the_others(capsys):
    assert cli.main(["docs", "--size"]) == 0
    row, commands, _, source = capsys.readouterr().out.splitlines()
    assert row.startswith("--size COLSxROWS: ")
    assert commands.endswith(" Only on the command line.")
    assert source.startswith("From docs settings.")


@pytest.mark.usefixtures("pages_read_once")
def test_each_listed_flag_has_one_section_of_the_manual():
    listed = [(flag, section) for section, flags in docs.read_aliases()["flags"].items() for flag in flags]
    sections = {f"{topic}#{one.anchor}" for topic in docs.topics() for one in sections_of(topic)} | set(docs.topics())
    assert len(dict(listed)) == len(listed)
    assert dict(listed).keys() <= {setting.flag for setting in SETTINGS}
    assert set(dict(listed).values()) <= sections


@pytest.mark.parametrize(
    ("words", "start"),
    [
        ("p99", "p99, p50"),
        ("lost", "lost, lost writes"),
        ("indeterminate", "indeterminate: A write without a clear response"),
        ("kill follower", "## Injecting faults"),
        ("how do I kill a follower?", "## Injecting faults"),
    ],
)
def test_an_ordinary_word_gets_a_short_explanation_and_no_schema(capsys, words, start):
    assert cli.main(["docs", *words.split()]) == 0
    text = capsys.readouterr().out
    assert text.startswith(start)
    assert len(text.splitlines()) <= 60
    assert "| field |" not in text


def test_a_field_gets_only_its_rows_of_the_schema(capsys):
    assert cli.main(["docs", "schema_version"]) == 0
    head, *rows = (line for line in capsys.readouterr().out.splitlines() if line.startswith("| "))
    assert head.startswith("| field |")
    assert rows
    assert all("schema_version" in row for row in rows)


@pytest.mark.parametrize(("path", "shown"), [("knee.p99_us", "`knee.value`"), ("repeated.*.mad", "`.mad`")])
def test_a_field_that_its_row_shortens_is_found_by_its_whole_path(capsys, path, shown):
    assert cli.main(["docs", path]) == 0
    assert shown in capsys.readouterr().out


def test_a_misspelled_heading_gets_a_suggestion(capsys):
    assert cli.main(["docs", "durabilty"]) == 2
    assert "did you mean durability?" in capsys.readouterr().err


@pytest.mark.heavy
@pytest.mark.usefixtures("pages_read_once")
def test_every_command_flag_and_heading_is_found():
    for command in SUBCOMMANDS:
        best = search(command)[0]
        assert command in docs.read_page(best.topic), command
    for setting in SETTINGS:
        if not setting.env_only:
            assert setting.flag in search(setting.flag)[0].explanation.partition(": ")[0].split(), setting.flag
    for section in (one for topic in docs.topics() for one in sections_of(topic)):
        assert section.title in [one.title for one in search(section.heading)], section.title


@pytest.mark.heavy
@pytest.mark.parametrize(("ending", "code"), [("q", 0), ("\x03", 0), (signal.SIGTERM, 130)])
def test_a_terminal_gets_the_viewer_and_is_restored(tmp_path, ending, code):
    program = TerminalProgram(["docs"], tmp_path)
    try:
        program.wait_shows("Manual")
        program.press(ending) if isinstance(ending, str) else program.process.send_signal(ending)
        assert program.wait_end() == code
        program.wait_restored()
    finally:
        program.end()


@pytest.mark.heavy
def test_a_terminal_that_can_not_show_the_viewer_gets_text(tmp_path):
    program = TerminalProgram(["docs"], tmp_path, TERM="dumb")
    try:
        assert program.wait_end() == 0
        program.wait_shows("# Manual")
    finally:
        program.end()
