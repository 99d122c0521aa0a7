"""Each form of a secret is given to launched nodes, which log them all, and no output of the program has any."""

import json
import shlex
import sys
from pathlib import Path

import pytest

from tests.support.confman_server import TOLD_TOKEN, Server
from tests.support.program import run
from tests.support.saved_texts import saved_texts

pytestmark = pytest.mark.heavy

PLANTED = "pl4nted"
"""The beginning of each secret."""
LAUNCH_ENV = {
    "DB_PASSWORD": f"{PLANTED}-variable",
    "DATABASE_URL": f"postgres://app:{PLANTED}-url%40@db.invalid/app",
    "CONNECTION": f"Server=db;Pwd={PLANTED}-connection;Port=1",
}
INHERITED = {"SERVICE_TOKEN": f"{PLANTED}-inherited", "CACHE_URL": f"redis://:{PLANTED}-inherited-url@cache.invalid"}
FLAGS = f"--password {PLANTED}-flag --api-key={PLANTED}-joined-flag"
LAUNCH_FILE = f"""
system = "confman"
command = "sh {{here}}/node.sh {FLAGS}"

[env]
HTTP_PORT = "{{port}}"
SIGNING_SECRET = "{PLANTED}-{{name}}"

[files]
"node.yaml" = "admin:\\n  password: '{PLANTED} in a file'\\n"
"node.json" = '{{"tokens": {{"agent": "{PLANTED}-block"}}}}'
"""
LOG_EVERYTHING = """
log() {
  echo "arguments: $*"; env; cat node.yaml node.json; echo
  echo "ERROR can't log in with ${DATABASE_URL#*app:} or pl4nted-url@"
}
log "$@"
[ -z "$CRASH" ] || exit 1
while sleep 0.3; do log "$@"; done &
"""
SERVE = f"""
cd {shlex.quote(str(Path(__file__).parents[2]))}
sleep 3600 | {shlex.quote(sys.executable)} -m tests.support.confman_server --port $HTTP_PORT
"""
"""The server ends with its input."""
REPORTS = "--report html --report markdown --report junit"


def run_launched(folder, line):
    """Run a command on the launch file, and return its exit code and everything that it printed."""
    (folder / "node.sh").write_text(LOG_EVERYTHING + SERVE)
    (folder / "mykv.toml").write_text(LAUNCH_FILE)
    variables = [word for name, value in LAUNCH_ENV.items() for word in ("--launch-env", f"{name}={value}")]
    summary = str(folder / "results" / "step-summary.md")
    arguments = [*shlex.split(line), "--demo-nodes", "1", *variables]
    done = run(arguments, folder, timeout_s=300, GITHUB_STEP_SUMMARY=summary, **INHERITED)
    return done.returncode, done.stdout + done.stderr


def leaks(texts):
    return [(name, line[:300]) for name, text in texts.items() for line in text.splitlines() if PLANTED in line]


def test_a_run_its_files_and_its_reports(tmp_path):
    line = "--headless --launch mykv.toml --scenario write-1u --duration 3 --rate 10"
    _, printed = run_launched(tmp_path, f"{line} --label {PLANTED}-flag --verbose {REPORTS}")
    saved = saved_texts(tmp_path / "results")
    by_name = {path.name: text for path, text in saved.items()}
    assert {"run.json", "nodes.log", "events.ndjson.gz", "step-summary.md"} <= by_name.keys(), printed
    assert "arguments: --password (hidden) --api-key=(hidden)" in by_name["nodes.log"]
    assert "DATABASE_URL=postgres://(hidden)@db.invalid/app" in json.loads(by_name["run.json"])["cluster"]["launch_env"]
    assert leaks({**saved, "printed": printed}) == []


def test_a_crash_and_its_kept_logs(tmp_path):
    code, printed = run_launched(tmp_path, "status --launch mykv.toml --launch-env CRASH=1")
    assert (code, "can't log in with (hidden)" in printed) == (3, True), printed
    assert leaks({**saved_texts(tmp_path / "results"), "printed": printed}) == []


def test_an_error_of_a_locustfile_keeps_its_path_and_hides_an_inherited_value(tmp_path):
    path = tmp_path / "raft-store.py"
    path.write_text("import os\nraise ValueError(os.environ['SERVICE_TOKEN'])\n")
    done = run(["--demo", "--headless", "-f", str(path)], tmp_path, SONAR_PROJECT_KEY="raft-store", **INHERITED)
    assert f"{path}:2: ValueError: (hidden)" in done.stderr


@pytest.mark.parametrize("workers", ["", "--workers 1"])
def test_a_servers_reply_hides_an_inherited_value_and_its_endpoint_does_not(tmp_path, workers):
    with Server() as server:
        server.seed([("app", "key")])
        server.control(mode="tells_token")
        line = f"--headless {server.url} --read-only --namespace app --scenario read-1u --duration 1 --json {workers}"
        done = run([*shlex.split(line), "--rate", "10"], tmp_path, SERVICE_TOKEN=TOLD_TOKEN, AUTH_SERVER=server.url)
        assert server.control()["put"] == 0
    assert "bad token (hidden)" in done.stdout, done.stderr
    assert server.url in done.stdout
    assert leaks({**saved_texts(tmp_path / "results"), "printed": done.stdout + done.stderr}) == []


def test_an_experiment(tmp_path):
    vary = f"--vary QUEUE_URL=amqp://a:{PLANTED}-one@q,amqp://a:{PLANTED}-two@q"
    load = "--users 1 --duration 500ms --warmup 0"
    _, printed = run_launched(tmp_path, f"ab mykv.toml {vary} --pairs 3 {load} {REPORTS}")
    saved = saved_texts(tmp_path / "results")
    assert any(path.name == "experiment.json" for path in saved), printed
    assert leaks({**saved, "printed": printed}) == []


@pytest.mark.parametrize(
    "line",
    [
        "--print-config --launch mykv.toml",
        f"--launch mykv.toml --launch-env postgres://app:{PLANTED}-mistake@db",
        f"--launch mykv.toml --pasword --password={PLANTED}-mistake",
        f"--print-config --launch mykv.toml --isolate-cmd 'cut -u a:{PLANTED} {{port}}' --heal-cmd 'heal {{port}}'",
    ],
)
def test_the_settings_and_errors_that_quote_them(tmp_path, line):
    _, printed = run_launched(tmp_path, line)
    assert printed
    assert leaks({"printed": printed}) == []
