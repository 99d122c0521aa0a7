import pytest

from confman_tui.completion.candidates import candidates
from confman_tui.settings.command_line import NON_SETTING_FLAGS
from confman_tui.settings.command_table import COMMANDS, EVERY_COMMAND
from confman_tui.settings.options import SETTINGS
from confman_tui.storage.runs.run_store import LATEST

pytestmark = pytest.mark.usefixtures("home")


def offered(line):
    *before, typed = line.split(" ")
    return [item.value or f"<{item.type}>" for item in candidates(before, typed)]


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("d", "demo drill docs"),
        ("--rounds 3 d", "drill"),
        ("--label drill ca", "capacity"),
        ("help dr", "drill"),
        ("docs tro", "troubleshooting"),
        ("docs --lose", "--lose-unsynced"),
        ("status ", ""),
        ("status --scenario ", ""),
        ("--demo=no --no-such-flag drill --roun", "--rounds"),
        ("--passw", ""),
        ("--users ", ""),
        ("--demo=", "--demo=yes --demo=no"),
        ("--scenario read", "read-1u read-10u"),
        ("--scenario=read-1u,re", "--scenario=read-1u,read-10u"),
        ("--scenario a", "all"),
        ("drill --scenario a", ""),
        ("runs --scenario d", "drill"),
        ("hunt --pattern paused-leader,iso", "paused-leader,isolated-leader"),
        ("--check-reads ", "off on strict"),
        ("--check-reads --headl", "--headless"),
        ("--verify ", "all off"),
        ("report --format h", "html"),
        ("export --format h", "history"),
        ("--system e", "etcd"),
        ("--system ./", "<file>"),
        ("--workload y", "ycsb-a ycsb-b"),
        ("--workload my", "<file>"),
        ("--output-dir=", "<dir>"),
        ("-f ", "<file>"),
        ("-f a.py,con", "a.py,config/"),
        ("--faults @config/", "@config/confman-tui/"),
        ("-f a.py -- --t", ""),
        ("ab old ", "<file>"),
        ("ab old new ", ""),
        ("runs ", "list show label rm prune"),
        ("runs prune --k", "--keep"),
        ("runs show --k", ""),
        ("runs show ", f"{LATEST} 2-new 1-old"),
        ("runs label 1-old ", ""),
        ("runs rm 1-old ", f"{LATEST} 2-new"),
        ("compare 1-old 2", "2-new"),
        ("compare 1-old..2", "1-old..2-new"),
        ("compare ../", "<dir>"),
        ("replay 1-old ", ""),
        ("check my", "<file>"),
        ("report --output-dir missing ", "<dir>"),
    ],
)
def test_a_line_gets_its_candidates(line, expected, add_run):
    add_run("1-old")
    add_run("2-new")
    assert offered(line) == expected.split()


@pytest.mark.parametrize("command", sorted(EVERY_COMMAND))
def test_a_command_offers_exactly_its_own_flags(command):
    own = [setting for setting in SETTINGS if command in setting.commands and not setting.env_only]
    flags = {flag for setting in own for flag in (setting.flag, setting.alias) if flag}
    assert set(offered(" ".join([*COMMANDS[command].words, "--"]))) == flags | set(NON_SETTING_FLAGS)


def test_every_offered_value_is_accepted_by_its_flag():
    for setting in SETTINGS:
        for item in candidates([], f"{setting.flag}="):
            if item.type == "plain":
                setting.field_values(item.value.partition("=")[2])


def test_run_ids_come_from_the_output_folder_that_the_command_would_use(home, add_run, monkeypatch):
    for source in ("file", "context", "other", "variable", "flag"):
        add_run(f"of-{source}", source)
    settings = home / "config/confman-tui/config.toml"
    settings.write_text('output-dir = "file"\n[contexts.prod]\noutput-dir = "context"')
    (home / "other.toml").write_text('output-dir = "other"')
    assert offered("replay o") == ["of-file"]
    assert offered("status --context ") == ["prod"]
    assert offered("replay --context prod o") == ["of-context"]
    assert offered("replay --config other.toml o") == ["of-other"]
    monkeypatch.setenv("CONFMAN_BENCH_OUTPUT_DIR", "variable")
    assert offered("replay o") == ["of-variable"]
    assert offered("--output-dir=flag replay o") == ["of-flag"]


def test_stray_folders_and_unprintable_names_are_not_run_ids(home, add_run):
    for name in ("a run", "two\nlines", "\x1b[31mred"):
        add_run(name)
    (home / "results/runs/stray").mkdir()
    assert offered("replay ") == [LATEST, "a run"]
