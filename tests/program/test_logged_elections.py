"""Each system's real log, from the nodes' start to a drill's JSON. `test_live_commands.py` has the demo's."""

import shutil

import pytest

from tests.support.launches import PATH_WITH_PYTHON, write_manual_files
from tests.support.logged_elections import assert_the_win_comes_from_the_log
from tests.support.needed_programs import missing
from tests.support.program import run


@pytest.mark.parametrize(
    ("program", "cluster"),
    [
        pytest.param("etcd", "--launch store.toml", marks=pytest.mark.etcd, id="plug-in on etcd"),
        pytest.param("consul", "--launch consul.toml", marks=[pytest.mark.consul, pytest.mark.slow], id="consul"),
        pytest.param("vault", "--launch vault.toml", marks=[pytest.mark.vault, pytest.mark.slow], id="vault"),
    ],
)
def test_the_winners_campaign_and_win_come_from_its_log(tmp_path, program, cluster):
    if shutil.which(program) is None:
        missing(f"no {program} on the PATH")
    write_manual_files(tmp_path)
    arguments = f"drill {cluster} --rounds 1 --rate 10 --verify off --late 0 --json".split()
    done = run(arguments, tmp_path, timeout_s=300, PATH=PATH_WITH_PYTHON)
    assert done.stdout, done.stderr
    assert_the_win_comes_from_the_log(tmp_path / "results")
