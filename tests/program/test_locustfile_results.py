"""What a run of a locustfile reports, and when it fails, where that goes beyond Locust."""

import json
import textwrap

import pytest

from tests.support.locust_habits import HEAD
from tests.support.program import HEADLESS_DEMO, run

pytestmark = pytest.mark.heavy
LONG_S = 180
LOOKING = """
    class Client(Once):
        wait_time = constant(0.05)
        @task
        def work(self): self.get("look")
"""
FAILING_ONCE = LOOKING + '        def on_start(self): self.get("login", ABSENT)\n'


def run_file(text, folder, *flags, **variables):
    (folder / "own.py").write_text(HEAD + textwrap.dedent(text))
    done = run(["--headless", "--json", "-f", "own.py", *flags], folder, timeout_s=LONG_S, **variables)
    assert done.stdout, done.stderr
    return done, json.loads(done.stdout)["scenarios"][0]


def briefly(node):
    return "--nodes", node.urls[0], "--users", "1", "--duration", "0.5"


@pytest.mark.parametrize(
    ("flags", "exit_code"),
    [
        (["--threshold", "failures.count<2"], 0),
        (["--threshold", "failures{name:look}.count==0"], 1),
        (["--threshold", "failures.count==0"], 9),
        (["--threshold", "requests.count>0"], 1),
        (["--warmup", "2"], 1),
    ],
    ids=str,
)
def test_only_a_threshold_that_selects_a_failed_request_decides_about_it(flags, exit_code, node, tmp_path):
    done, _ = run_file(FAILING_ONCE, tmp_path, *briefly(node), *flags)
    assert done.returncode == exit_code, done.stderr


@pytest.mark.parametrize(
    ("text", "exit_code"),
    [(LOOKING, 0), pytest.param(FAILING_ONCE, 1, marks=pytest.mark.slow)],
    ids=["fault", "before"],
)
def test_a_fault_excuses_only_the_requests_that_fail_during_it(text, exit_code, tmp_path):
    flags = ["--reads", "leader", "--duration", "7", "--faults", "kill leader @3s for 1s"]
    done, row = run_file(text, tmp_path, *HEADLESS_DEMO, *flags)
    assert (done.returncode, row["failures_by_cause"]["refused"] > 0) == (exit_code, True), done.stderr


def test_a_denied_request_has_its_own_cause_and_still_fails_the_run(node, tmp_path):
    text = LOOKING + '        def on_start(self): self.client.put(ABSENT, json={"value": "without a key"})\n'
    done, row = run_file(text, tmp_path, *briefly(node))
    assert (done.returncode, row["failures"], row["failures_by_cause"]["denied"]) == (1, 1, 1), done.stderr


def test_a_request_has_only_the_latency_and_node_that_it_reports(node, tmp_path):
    text = """
    class Client(User):
        @task
        def work(self):
            for name, took in (("timed", 80), ("timed", None), ("untimed", None)):
                events.request.fire(request_type="READ", name=name, response_time=took, response_length=0)
            finish(self)
    """
    flags = ["--threshold", "requests.med<10ms", "--report", "html,markdown,junit"]
    done, row = run_file(text, tmp_path, *briefly(node), *flags)
    assert (done.returncode, row["requests"], row["p50_us"], row["by_node"]) == (9, 3, 80_000, []), done.stderr
    assert [(one["requests"], one["p50_us"]) for one in row["named_requests"]] == [(2, 80_000), (1, None)]


def test_overridden_values_are_named_once_and_no_secret_is_shown_or_saved(node, tmp_path):
    text = """
    import subprocess
    @events.init_command_line_parser.add_listener
    def options(parser):
        parser.add_argument("--pin", is_secret=True)
    class Client(Once):
        @task
        def work(self):
            secrets = os.environ["VAULT_TOKEN"] + " " + self.environment.parsed_options.pin
            print("mine:", secrets, "child's:", subprocess.getoutput("echo ${VAULT_TOKEN:-none}"))
            self.get(secrets)
            time.sleep(600)
    """
    (tmp_path / "locust.conf").write_text("users = 7\nhtml = page.html\nprocesses = 2\nheadless = true\n")
    flags = [*briefly(node), "--repeat", "2", "--", "--pin", "secret-2"]
    done, row = run_file(text, tmp_path, *flags, VAULT_TOKEN="secret-1", LOCUST_SPAWN_RATE="0.1")
    assert (done.returncode, row["named_requests"][0]["name"]) == (0, "GET (hidden) (hidden)"), done.stderr
    assert done.stderr.count("overrode Locust's --users, --html, --spawn-rate, --processes:") == 1
    assert "mine: (hidden) (hidden) child's: none" in (tmp_path / "results/small-own_output.log").read_text()
    saved = [one.read_bytes() for one in (tmp_path / "results").rglob("*") if one.is_file()]
    assert not [
        one for one in (*saved, (done.stdout + done.stderr).encode()) if b"secret-1" in one or b"secret-2" in one
    ]
    assert not (tmp_path / "page.html").exists()


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (LOOKING.replace('"look")', '"look"); self.environment.runner.quit()'), (0, "marked", True)),
        (LOOKING + "    events.init.add_listener(lambda **_: 1 / 0)", (1, "failed", False)),
    ],
    ids=["quit in a task", "exception in init"],
)
def test_a_file_ends_its_own_run(text, expected, node, tmp_path):
    done, row = run_file(text, tmp_path, "--nodes", node.urls[0], "--users", "3", "--duration", "1h")
    assert (done.returncode, row["state"], row["stopped_early"]) == expected, done.stderr


SHAPE = """
    class Steps(LoadTestShape):
        def tick(self): return (3, 100) if self.get_run_time() < %g else None
    events.test_stopping.add_listener(lambda **_: print("stopping"))
"""


@pytest.mark.parametrize(
    ("shape_s", "flags", "low_s"),
    [pytest.param(17, [], 17, marks=pytest.mark.slow), (600, ["--duration", "1.5"], 1.5)],
    ids=["its own end", "duration"],
)
def test_a_shape_runs_to_its_end_or_for_the_duration(shape_s, flags, low_s, node, tmp_path):
    done, row = run_file(LOOKING + SHAPE % shape_s, tmp_path, "--nodes", node.urls[0], *flags)
    assert (done.returncode, row["users"], row["stopped_early"]) == (0, 3, False), done.stderr
    assert row["duration_s"] >= low_s
    assert (tmp_path / "results/small-own_output.log").read_text().splitlines().count("stopping") == 1


def test_a_path_may_have_a_comma_and_other_tags_change_the_hash(node, tmp_path):
    (folder := tmp_path / "a,b").mkdir()
    hashes = {run_file(LOOKING, folder, *briefly(node), *flags)[1]["workload"] for flags in ([], ["--", "-E", "any"])}
    assert len(hashes) == 2
