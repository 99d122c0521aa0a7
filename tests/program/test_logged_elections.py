"""Each system's real log, from the nodes' start to the events in a drill's JSON."""

import json
import shutil

import pytest

from tests.support.launches import PATH_WITH_PYTHON, write_manual_files
from tests.support.needed_programs import missing
from tests.support.program import run


@pytest.mark.parametrize(
    ("program", "cluster"),
    [
        pytest.param("", "--demo", marks=pytest.mark.heavy, id="demo"),
        pytest.param("etcd", "--launch store.toml", marks=pytest.mark.etcd, id="plug-in on etcd"),
        pytest.param("consul", "--launch consul.toml", marks=[pytest.mark.consul, pytest.mark.slow], id="consul"),
        pytest.param("vault", "--launch vault.toml", marks=[pytest.mark.vault, pytest.mark.slow], id="vault"),
    ],
)
def test_the_winners_campaign_and_win_come_from_its_log(tmp_path, program, cluster):
    if program and shutil.which(program) is None:
        missing(f"no {program} on the PATH")
    write_manual_files(tmp_path)
    arguments = f"drill {cluster} --rounds 1 --rate 10 --verify off --late 0 --json".split()
    done = run(arguments, tmp_path, timeout_s=300, PATH=PATH_WITH_PYTHON)
    assert done.stdout, done.stderr
    drill = json.loads((tmp_path / "results/small-drill.json").read_text())
    logged = [event for event in drill["rounds"][-1]["election"]["events"] if event["source"] == "log"]
    win = next(event for event in logged if event["kind"] == "win")
    earlier = [(event["kind"], event["node"], event["term"]) for event in logged[: logged.index(win)]]
    assert ("campaign", win["node"], win["term"]) in earlier
    (saved_log,) = tmp_path.glob("results/runs/*/nodes.log")
    assert win["line"] in saved_log.read_text()
