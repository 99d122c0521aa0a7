"""The demo cluster of real etcd by itself: it survives faults, and nothing of it survives the program."""

import json
import subprocess
import sys

import pytest

from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.demo.supervisor import DemoCluster
from confman_tui.faults.control import FaultRefusedError
from confman_tui.launch.etcd import EtcdCluster
from tests.support.program import environment, runs
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.etcd
SOON_MS = (300, 600)


def test_nodes_come_back_after_faults_and_kept_data_on_other_ports(tmp_path):
    with EtcdCluster(election_timeout_ms=SOON_MS, data_dir=tmp_path) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        first, second, _ = cluster.urls
        cluster.kill(first)
        cluster.pause(second)
        assert cluster.ended == (first,)
        assert "paused" in cluster.describe(second)
        cluster.resume(second)
        cluster.restart(first)
        assert cluster.wait_ready(DEADLINE_S)
        assert cluster.take_ended() == ()
        with pytest.raises(FaultRefusedError, match="demo cluster"):
            cluster.isolate(first)
    with pytest.raises(UsageError, match="made for etcd, not confman"):
        DemoCluster(ports="auto", data_dir=tmp_path).start()
    with EtcdCluster(election_timeout_ms=SOON_MS, data_dir=tmp_path) as again:
        assert again.wait_ready(DEADLINE_S)
        assert set(again.urls) != set(cluster.urls)
    (tmp_path / "node-1" / "data" / "member" / "snap" / "db").write_bytes(b"nonsense")
    with again, pytest.raises(ClusterError, match=r"ended at once: .*open database.*invalid database\)? \(exit code"):
        again.wait_ready(DEADLINE_S)


PROGRAM = """
import json, psutil, signal
from confman_tui.launch.etcd import EtcdCluster
cluster = EtcdCluster(election_timeout_ms=(300, 600), relay=True)
cluster.start()
cluster.wait_ready(60)
cluster.pause(cluster.urls[0])
print(json.dumps([child.pid for child in psutil.Process().children()]), flush=True)
signal.pause()
"""


@pytest.mark.parametrize("lacking", ["", "import ctypes; del ctypes.CDLL"])
def test_with_sigkill_of_the_program_no_process_and_no_folder_survives(tmp_path, lacking):
    """Also where the kernel does not end them, as on macOS."""
    (tmp_path / "sitecustomize.py").write_text(lacking)
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    program = subprocess.Popen(
        [sys.executable, "-c", PROGRAM],
        stdout=subprocess.PIPE,
        env=environment(tmp_path, TMPDIR=str(temporary), PYTHONPATH=str(tmp_path)),
    )
    assert program.stdout is not None
    pids = json.loads(program.stdout.readline())
    assert len(pids) == 5  # with the relay, and the process that removes the folder
    program.kill()
    program.communicate()
    wait_for(lambda: not list(temporary.iterdir()), "the folder removed")
    wait_for(lambda: not any(map(runs, pids)), "all nodes ended")
