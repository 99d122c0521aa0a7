"""``--lose-unsynced`` applies only to folders that the program creates."""

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.settings import resolve

VARIABLE = {"CONFMAN_BENCH_LOSE_UNSYNCED": "true"}


@pytest.mark.parametrize("command", ["bench", "drill"])
def test_it_is_refused_on_the_users_cluster(command):
    with pytest.raises(UsageError, match="--lose-unsynced needs --demo or --launch"):
        resolve(command, {"lose-unsynced": True, "nodes": "127.0.0.1:1"}, {})


@pytest.mark.parametrize(
    ("flags", "environ"),
    [
        ({"lose-unsynced": True, "demo-data": "mine"}, {}),
        ({"demo-data": "mine"}, VARIABLE),
        ({"lose-unsynced": True}, {"CONFMAN_BENCH_DEMO_DATA": "mine"}),
    ],
)
def test_it_is_refused_with_the_users_folder(flags, environ):
    with pytest.raises(UsageError, match="destroys data"):
        resolve("bench", {"demo": True, **flags}, environ)


def test_a_variable_applies_only_to_runs_on_a_local_cluster():
    assert resolve("drill", {"demo": True}, VARIABLE).settings.lose_unsynced
    assert not resolve("bench", {}, VARIABLE).settings.lose_unsynced
    assert not resolve("demo", {"demo-data": "mine"}, VARIABLE).settings.lose_unsynced
