"""Where ``--count`` applies, and where it is refused."""

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse
from confman_tui.settings.repeat_command import repeat_command

IN_ENVIRONMENT = {"CONFMAN_BENCH_COUNT": "100"}
CONFLICTS = [
    ({"faults": "end after 100 writes"}, "ends the run with 'end'"),
    ({"faults": "random:2"}, "random faults"),
    ({"as-trial": True}, "--as-trial"),
    ({"users": "1,10", "step": "5s"}, "--step"),
    ({"locustfile": [__file__]}, "locustfile"),
]


@pytest.mark.parametrize(("flags", "named"), CONFLICTS)
def test_a_count_is_refused_where_something_else_decides_what_is_sent(flags, named):
    with pytest.raises(UsageError, match=f"^--count does not apply .*{named}"):
        resolve("bench", {"demo": True, "count": "100", **flags}, {})


@pytest.mark.parametrize("flags", [flags for flags, _ in CONFLICTS])
def test_a_count_in_the_environment_gives_way_to_a_flag(flags):
    assert resolve("bench", {"demo": True, **flags}, IN_ENVIRONMENT).settings.count is None


@pytest.mark.parametrize("command", ["drill", "capacity", "hunt", "watch", "status"])
def test_a_command_whose_runs_end_otherwise_has_no_count(command):
    with pytest.raises(UsageError, match="--count"):
        parse([command, "--count", "100"])
    assert resolve(command, {"demo": True}, IN_ENVIRONMENT).settings.count is None


@pytest.mark.parametrize("text", ["0", "-1", "1.5", "ten", "1e12"])
def test_a_count_is_a_whole_number_from_1(text):
    with pytest.raises(UsageError, match=r"--count: .*1 to 100000000"):
        resolve("bench", {"count": text}, {})


def test_the_repeat_command_has_a_count_from_any_source_and_no_step():
    settings = resolve("bench", {"demo": True, "users": "1,10"}, IN_ENVIRONMENT | {"CONFMAN_BENCH_STEP": "3"}).settings
    command = " ".join(repeat_command(settings))
    assert "--count 100" in command
    assert "--step" not in command
