"""Drills, schedules and the API with ``--allow-faults`` on an etcd that the user has started."""

import pytest

from confman_tui import api
from confman_tui.faults.local_process import find_listener
from tests.support.etcd_members import etcd_members
from tests.support.program import run
from tests.support.restarted_nodes import ending_restarted_nodes
from tests.support.saved_texts import saved_texts

pytestmark = [pytest.mark.etcd, pytest.mark.linux]

LOAD = ["--headless", "--users", "2", "--rate", "40", "--allow-faults", "--report", "html"]
SHORT_RUN = ["--scenario", "write-10u", "--duration", "4s"]


@pytest.fixture
def cluster():
    with etcd_members() as started, ending_restarted_nodes(started.urls):
        yield started


@pytest.mark.parametrize(
    "command",
    [["drill", "--rounds", "1"], [*SHORT_RUN, "--faults", "kill follower @1s for 1s"]],
    ids=["drill", "schedule"],
)
def test_the_killed_node_is_started_again_and_its_command_line_is_in_no_file(cluster, command, tmp_path):
    done = run([*command, *LOAD, "--nodes", ",".join(cluster.urls)], tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    (killed,) = [member for member in cluster.members if member.process.poll() is not None]
    assert cluster.id_of(killed)
    assert [path for path, text in saved_texts(tmp_path / "results").items() if "--data-dir" in text] == []


def test_the_api_starts_a_killed_and_a_running_node_as_they_ran(cluster, tmp_path):
    member = cluster.followers()[0]
    with api.connect(nodes=cluster.urls, allow_faults=True, output_dir=tmp_path) as connected:
        connected.restart(connected.kill(member.url))
        first = find_listener(member.url)
        connected.restart(member.url)
    assert not first.alive()
    assert cluster.id_of(member)


def test_a_password_in_a_fault_command_is_in_no_file_or_json(cluster, tmp_path):
    member = cluster.followers()[0]
    number = cluster.urls.index(member.url) + 1
    flags = [*SHORT_RUN, "--faults", f"pause node:{number} @1s for 1s", "--yes"]
    for flag, name in (("--pause-cmd", "STOP"), ("--resume-cmd", "CONT")):
        flags += [flag, f"sh -c 'kill -{name} {member.process.pid}' {{port}} Tr0ub4dor"]
    done = run([*LOAD, *flags, "--json", "--report", "junit", "--nodes", ",".join(cluster.urls)], tmp_path)
    assert '"pause_cmd"' in done.stdout, done.stderr
    saved = {"stdout": done.stdout, **saved_texts(tmp_path / "results")}
    assert [path for path, text in saved.items() if "Tr0ub4dor" in text] == []
