"""A run says where its nodes' data was."""

import json
import tempfile
from pathlib import Path

import pytest

from confman_tui.checks.data_location import data_location_finding
from confman_tui.core.machine.file_systems import FileSystem, file_system_of
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

RAM = Path("/dev/shm")


@pytest.mark.parametrize("file_system", [FileSystem("ext4"), FileSystem()])
def test_a_disk_or_an_unknown_file_system_is_no_warning(file_system):
    assert data_location_finding(file_system) is None


@pytest.mark.heavy
@pytest.mark.linux
@pytest.mark.skipif(not file_system_of(RAM).in_memory, reason="needs a file system in memory")
@pytest.mark.usefixtures("simulation")
async def test_data_in_memory_is_a_warning(tmp_path):
    with tempfile.TemporaryDirectory(dir=RAM) as folder:
        async with SimulatedCluster() as cluster:
            cluster.node_folders = {node: Path(folder) for node in cluster.urls}
            ended = await run_command(f"--scenario write-1u --duration 0.3 --demo-data {folder}", cluster)
    assert ended.exit_code == 0, ended.stderr
    (manifest,) = (json.loads(path.read_text()) for path in tmp_path.glob("results/runs/*/run.json"))
    assert "data in memory" in manifest["figures"]["reasons"]
    assert manifest["cluster"]["file_system"] == file_system_of(RAM).name
