"""One recording: a new cluster, the program as a user runs it, a calm, the cause, and a calm again.

`record` starts this as the first process of new namespaces for network, processes and mounts. So nothing here reaches
the machine's own network, and when it ends, the kernel removes the nodes, their data and the firewall's rules.
Whether the cause took is decided by our own requests and the nodes' logs, never by what the program says.
"""

import json
import os
import random
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from tests.benchmarks.election_causes.clusters import CLUSTERS, Cluster, Etcd
from tests.benchmarks.election_causes.links import Links
from tests.benchmarks.election_causes.ways import CAUSES_WITHOUT_LOGS, WAYS, Scene
from tests.support.waiting import wait_for

CALM_S = 12.0
"""At least this much is recorded before the cause, and after it is undone."""
LIMIT_S = 360


def start_program(cluster: Cluster, folder: Path, load: bool, seconds: int) -> subprocess.Popen[bytes]:
    """Return once it records."""
    if load:
        command = ["--headless", "--scenario", "write-10u", "--duration", f"{seconds}s"]
        command += ["--users", "10", "--rate", str(cluster.rate), "--verify", "sample:50", "--no-cleanup"]
    else:
        command = ["watch", "--for", f"{seconds}s"]
    command += ["--json", "--system", cluster.program, "--nodes", ",".join(node.url for node in cluster.nodes)]
    command += ["--output-dir", str(folder / "results")]
    environment = dict(os.environ)
    if cluster.token:
        environment["CONFMAN_BENCH_API_KEY"] = cluster.token
    with (folder / "output.json").open("w") as output, (folder / "progress.txt").open("w") as progress:
        program = subprocess.Popen(
            [sys.executable, "-m", "confman_tui", *command], stdout=output, stderr=progress, env=environment
        )
    wait_for(lambda: program.poll() is not None or any(folder.glob("results/runs/*")), "the program's run")
    assert program.poll() is None, f"the program ended: {(folder / 'progress.txt').read_text()[-500:]}"
    return program


def record(cluster: Cluster, folder: Path, way_name: str, load: bool) -> dict[str, Any]:
    """Return the truth, or raise AssertionError if the recording does not show the cause as planned."""
    way = WAYS[way_name]
    links = Links(cluster.nodes)
    if isinstance(cluster, Etcd):
        cluster.flags = way.etcd_flags
    cluster.create()
    if way.prepare:
        way.prepare(cluster)

    changes_at_start = cluster.leader_changes()
    before_s = CALM_S + random.uniform(0.5, 2.5)
    seconds = round(before_s + way.lasts_s + 7 * (cluster.timeout_s - 1) + CALM_S)
    program = start_program(cluster, folder, load, seconds)
    ends = time.time() + seconds
    time.sleep(before_s)
    scene = Scene(cluster, links)
    assert cluster.leader_changes() == changes_at_start, "there was an election before the cause"

    way.make(scene)
    assert time.time() + CALM_S <= ends, "the cause took too long"
    wait_for(lambda: any(map(cluster.leads, cluster.nodes)), "a leader again", ends - time.time() - 2)
    time.sleep(ends - time.time())
    scene.note("end")
    leader_changed = cluster.leader_changes() > changes_at_start
    assert leader_changed or scene.writes_stalled, "the leader stayed, and so did writes"
    program.wait()

    truth = {
        "way": way_name,
        "load": load,
        "cause": way.cause,
        "node": scene.blamed.url if scene.blamed else None,
        "leader": scene.leader.url,
        "nodes": [node.url for node in cluster.nodes],
        "time_zone": os.environ["TZ"],
        "steps": scene.steps,
        "leader_changed": leader_changed,
        "exit_code": program.returncode,
    }
    if (cluster.program, way_name) in CAUSES_WITHOUT_LOGS:
        truth["cause_without_logs"] = CAUSES_WITHOUT_LOGS[cluster.program, way_name]
    return truth


def main(folder: Path, system: str, way_name: str, mode: str, settings: str) -> None:
    if os.getpid() != 1:
        sys.exit("this changes routes and the firewall, so only `record` starts it, in namespaces of its own")
    signal.signal(signal.SIGALRM, lambda *_: sys.exit(f"not finished within {LIMIT_S} s"))
    signal.alarm(LIMIT_S)
    # In memory, so that no fsync is slow unless we hold it.
    data_folder = folder / "data"
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=700", "tmpfs", str(data_folder)], check=True)
    # The program locks a cluster by its addresses, which are the same in every recording.
    for name in ("TMPDIR", "XDG_RUNTIME_DIR", "XDG_STATE_HOME", "XDG_CONFIG_HOME"):
        os.environ[name] = str(data_folder)
    cluster = CLUSTERS[system](data_folder, folder, recommended=settings == "recommended")
    try:
        truth = record(cluster, folder, way_name, load=mode == "load")
    except (AssertionError, subprocess.SubprocessError) as error:
        sys.exit(str(error))
    truth = {"system": system, "version": cluster.version(), "settings": settings, **truth}
    (folder / "truth.json").write_text(json.dumps(truth, indent=1) + "\n")


if __name__ == "__main__":
    main(Path(sys.argv[1]), *sys.argv[2:])
