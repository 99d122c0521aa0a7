"""Things to launch: the manual's launch files, and a Confman build with a stand-in for ``dotnet``."""

import json
import os
import re
import shlex
import shutil
import sys
from pathlib import Path

from confman_tui.cli import make_local_cluster
from confman_tui.settings import resolve
from tests.support.needed_programs import missing
from tests.support.plugins import EXAMPLE
from tests.support.program import run, runs
from tests.support.waiting import DEADLINE_S

_DOCS = Path(__file__).parents[2] / "confman_tui/docs"
_PAGES = "".join((_DOCS / page).read_text(encoding="utf-8") for page in ("launch.md", "own-store.md"))
MANUAL_FILES = dict(re.findall(r"this as `(\w+\.\w+)`.*?```\w+\n(.*?)```", _PAGES, flags=re.DOTALL))
PATH_WITH_PYTHON = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
"""A PATH whose ``python3`` has PySyncObj."""

CRASH_CAUSE = "System.IO.InvalidDataException: Log entry 312 is out of range"
CRASH_LOG = (
    "[2026-12-26T11:54:58.100Z ERR] DotNext.Net.Cluster: Cluster member is unavailable\n"
    "[2026-12-26T11:54:58.522Z FTL] : Application terminated unexpectedly\n"
    f"{CRASH_CAUSE}\n" + 12 * "   at DotNext.Net.Cluster.Consensus.Raft.WriteAheadLog.InitializeAsync(Token token)\n"
)
"""How Confman's log ends after a crash."""

_DOTNET = f"""
import json, os, sys
from pathlib import Path

restarted = Path("started.json").exists()
Path("started.json").write_text(json.dumps({{"argv": sys.argv[1:], "env": dict(os.environ), "cwd": os.getcwd()}}))
print("[2026-12-26T11:54:57.000Z DBG] Confman.Api: token", os.environ["BlobStore__ClusterToken"], flush=True)
if os.environ.get("CRASH") == ("restart" if restarted else "start"):
    print({CRASH_LOG!r}, end="")
    sys.exit(0)

from confman_tui.demo.node_contract import NodeOptions
from confman_tui.demo.server.runner import run

members = sorted(name for name in os.environ if name.startswith("members__"))
urls = {{f"node-{{number}}": os.environ[name].rstrip("/") for number, name in enumerate(members, 1)}}
(own,) = (name for name, url in urls.items() if url == sys.argv[sys.argv.index("--urls") + 1])
sys.exit(run(NodeOptions(own, urls, (300, 600), 10_000, not restarted)))
"""
"""Records how it was started, and serves as a node of the demo cluster. ``CRASH`` is ``start`` or ``restart``."""


def write_manual_files(folder: Path) -> None:
    for name, text in {**MANUAL_FILES, "store.py": EXAMPLE}.items():
        (folder / name).write_text(text, encoding="utf-8")


def write_program(path: Path, source: str) -> Path:
    """Write an executable Python script."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!{sys.executable}\n{source}")
    path.chmod(0o755)
    return path


def confman_build(folder: Path, dotnet: str = _DOTNET) -> tuple[Path, str]:
    """Return a build's folder, and a PATH that has the stand-in for ``dotnet``."""
    (build := folder / "my {build}").mkdir(parents=True)
    (build / "Confman.Api.dll").touch()
    return build, f"{write_program(folder / 'bin' / 'dotnet', dotnet).parent}{os.pathsep}{os.environ['PATH']}"


def run_manual_file(folder: Path, name: str, command_line: str, timeout_s: float = 300.0) -> tuple[int, dict]:
    """Run a command on one of the manual's launch files, and return its exit code and JSON."""
    write_manual_files(folder)
    arguments = [*shlex.split(command_line), "--launch", name, "--json"]
    done = run(arguments, folder, timeout_s=timeout_s, PATH=PATH_WITH_PYTHON)
    assert done.stdout, done.stderr
    return done.returncode, json.loads(done.stdout)


def statuses_of(result: dict) -> dict[str, str]:
    return {finding["check"]: finding["status"] for finding in result["findings"]}


def check_manual_file_survives_a_kill(folder: Path, name: str, program: str) -> None:
    """Start the cluster of one of the manual's files, kill and restart a node, and check that nothing is left."""
    if shutil.which(program) is None:
        missing(f"no {program} on the PATH")
    write_manual_files(folder)
    with make_local_cluster(resolve("status", {"launch": str(folder / name)}, {}).settings) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        cluster.kill(cluster.urls[0])
        cluster.restart(cluster.urls[0])
        assert cluster.wait_ready(DEADLINE_S)
        assert cluster.take_ended() == ()
        pids, data = cluster.pids.values(), cluster.data_folder
    assert len(pids) == 3
    assert not any(map(runs, pids))
    assert not data.exists()
