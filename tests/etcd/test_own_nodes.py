"""Drills and schedules with ``--allow-faults`` on an etcd that the user has started."""

import pytest

from tests.support.etcd_members import etcd_members
from tests.support.program import run
from tests.support.restarted_nodes import ending_restarted_nodes
from tests.support.saved_texts import saved_texts

pytestmark = [pytest.mark.etcd, pytest.mark.linux]

LOAD = ["--headless", "--users", "2", "--rate", "40", "--allow-faults", "--report", "html"]


@pytest.fixture
def cluster():
    with etcd_members() as started, ending_restarted_nodes(started.urls):
        yield started


@pytest.mark.parametrize(
    "command",
    [["drill", "--rounds", "1"], ["--scenario", "write-10u", "--duration", "4s", "--faults", "kill follower @1s"]],
    ids=["drill", "schedule"],
)
def test_the_killed_node_is_started_again_and_its_command_line_is_in_no_file(cluster, command, tmp_path):
    done = run([*command, *LOAD, "--nodes", ",".join(cluster.urls)], tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    (killed,) = [member for member in cluster.members if member.process.poll() is not None]
    assert cluster.id_of(killed)
    assert [path for path, text in saved_texts(tmp_path / "results").items() if "--data-dir" in text] == []


def test_a_password_in_a_fault_command_is_in_no_file_or_json(cluster, tmp_path):
    member = cluster.followers()[0]
    number = cluster.urls.index(member.url) + 1
    flags = ["--scenario", "write-10u", "--duration", "4s", "--faults", f"pause node:{number} @1s for 1s", "--yes"]
    for flag, name in (("--pause-cmd", "STOP"), ("--resume-cmd", "CONT")):
        flags += [flag, f"sh -c 'kill -{name} {member.process.pid}' {{port}} Tr0ub4dor"]
    done = run([*LOAD, *flags, "--json", "--report", "junit", "--nodes", ",".join(cluster.urls)], tmp_path)
    assert '"pause_cmd"' in done.stdout, done.stderr
    saved = {"stdout": done.stdout, **saved_texts(tmp_path / "results")}
    assert [path for path, text in saved.items() if "Tr0ub4dor" in text] == []
