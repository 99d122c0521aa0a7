"""Without --yes, exactly the commands are listed that run with it."""

import pytest

from tests.support import program
from tests.support.etcd_members import etcd_members
from tests.support.fault_runs import ROLLING, document_of
from tests.support.services import services

pytestmark = pytest.mark.etcd
RUN = ["--headless", "--scenario", "write-1u", "--duration", "8"]


def listed(flags, home):
    done = program.run(flags, home)
    assert done.returncode == 2, done.stderr
    lines = [line.partition("#")[0].strip() for line in done.stderr.splitlines() if line.startswith("  ")]
    return [line for line in lines if line]


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        pytest.param(["drill", "--rounds", "1"], ["KILL n1", "start n1"], marks=pytest.mark.alone),
        (ROLLING, ["stop n2", "start n2", "stop n3", "start n3", "stop n1", "start n1"]),
        (
            [*RUN, "--faults", "pause follower @1s for 2s; kill node:3 @6s"],
            ["STOP n2", "CONT n2", "KILL n3", "start n3"],
        ),
    ],
)
def test_the_listed_commands_are_those_that_run(tmp_path, arguments, expected):
    with etcd_members(steady=True) as cluster, services(tmp_path / "services", cluster.members) as service:
        cluster.move_leader(cluster.members[0])
        flags = [*arguments, "--nodes", ",".join(cluster.urls), "--fault-cmd", f"{service} {{signal}} {{member}}"]
        flags += ["--stop-cmd", f"{service} stop {{member}}", "--restart-cmd", f"{service} start {{member}}"]
        assert listed(flags, tmp_path) == [f"{service} {call}" for call in expected]
        assert (cluster.revision(), (service.parent / "calls").exists()) == (1, False)
        document_of(flags, tmp_path)
        assert (service.parent / "calls").read_text().splitlines() == expected
