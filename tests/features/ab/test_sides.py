"""What identifies the sides of an experiment, and what counts as a change of one."""

import shutil
from pathlib import Path

import pytest

from confman_tui.core.secret import remember
from confman_tui.core.text.secret_forms import is_secret_name
from confman_tui.features.ab.log_mentions import line_that_names
from confman_tui.features.ab.result import ExperimentResult
from tests.support.experiments import plan_of
from tests.support.launches import write_program

LAUNCH = 'system = "etcd"\ncommand = "./run {port} --config={here}/node.conf --log {here}/node.log"\n'
ELF = "\x7fELF"
SH = "#!/bin/sh\n"


@pytest.fixture(autouse=True)
def builds(tmp_path, monkeypatch):
    """``old`` and ``new`` are copies: of a launch file with a script and a server, an etcd, and a Confman build."""
    monkeypatch.chdir(tmp_path)
    old = tmp_path / "old"
    write_program(old / "server", "1")
    write_files(old, {"run": '#!/bin/sh\nexec "$(dirname "$0")/server" "$@"\n'})
    write_program(old / "etcd", "1")
    (old / "build").mkdir()
    for name in ("node.conf", "build/Confman.Api.dll", "build/DotNext.dll", "notes.txt"):
        (old / name).write_text("1")
    (old / "s.toml").write_text(LAUNCH.replace(" --log {here}/node.log", ""))
    shutil.copytree(old, tmp_path / "new")


def write_files(folder, files):
    for name, text in files.items():
        path = Path(folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755 if text.startswith(("#!", ELF)) else 0o644)


def write_sides(command, files, rest=""):
    for side in ("old", "new"):
        write_files(side, {**files, "s.toml": f"system = 'etcd'\ncommand = '''{command} '''\n{rest}"})


def differences(line):
    experiment = plan_of(line).experiment
    assert (experiment.fingerprints[0] != experiment.fingerprints[1]) == bool(experiment.differences)
    return [(one.kind, one.name, one.a, one.b) for one in experiment.differences]


def append(name, text="2"):
    with Path(name).open("a") as file:
        file.write(text)


@pytest.mark.parametrize("spec", ["s.toml", "etcd", "build"])
def test_two_copies_are_an_aa_test_that_was_not_asked_for(spec):
    plan = plan_of(f"old/{spec} new/{spec}")
    assert (plan.experiment.is_aa_test, plan.experiment.same_spec) == (True, False)
    assert "A/A test" in plan.announcement
    assert plan_of(f"old/{spec} ./old/../old/{spec}").experiment.same_spec


def test_names_and_comments_are_no_difference():
    Path("new/run").rename("new/start")
    Path("new/s.toml").write_text("# mine\nwarmup = 9\n" + Path("old/s.toml").read_text().replace("./run", "./start"))
    assert differences("old/s.toml new/s.toml") == []


@pytest.mark.parametrize(
    ("spec", "file"),
    [
        *(("s.toml", name) for name in ("run", "server", "node.conf")),
        ("etcd", "etcd"),
        ("build", "build/DotNext.dll"),
        ("build", "build/appsettings.json"),
    ],
)
def test_each_file_of_a_program_makes_a_difference_and_may_not_change(spec, file):
    before = plan_of(f"old/{spec} new/{spec}")
    append(f"new/{file}")
    assert [side.changed_file() for side in before.identities.values()] == [None, Path("new", file).absolute()]
    assert [one[0] for one in differences(f"old/{spec} new/{spec}")] == ["program"]


@pytest.mark.parametrize(
    ("command", "files", "rest"),
    [
        ("LOG=info A=1 ./real", {}, ""),
        ("env X=1 nice {here}/real", {}, ""),
        ("PATH={here} real", {}, ""),
        ("{env:BIN}", {}, "[env]\nBIN = './real'"),
        ("./node-{number}", {"node-1": ELF, "node-2": ELF, "node-3": SH + "exec ${0%/*}/real"}, ""),
        ("sh -c 'exec {here}/real {port}'", {}, ""),
        ("sh start", {}, "[files]\nstart = 'exec {here}/real'"),
        ("sh {here}/start.sh", {"start.sh": 'cd "$(dirname "$0")" && exec ./real'}, ""),
        ("./bin/outer", {"bin/outer": SH + "exec ${0%/*}/inner", "bin/inner": SH + "exec ${0%/*}/../real"}, ""),
        ("python3 {here}/main.py", {"main.py": "import helper", "helper.py": "run('real')"}, ""),
        ("./server", {}, "setup = 'A=1 ./real'"),
    ],
)
def test_a_program_is_found_however_it_is_started(command, files, rest):
    write_sides(command, {"real": ELF, **files}, rest)
    side = plan_of("old/s.toml new/s.toml").identities["B"]
    append("new/real")
    assert side.changed_file().resolve() == Path("new/real").resolve()
    assert differences("old/s.toml new/s.toml")[0][0] == "program"


@pytest.mark.parametrize(
    ("command", "files", "unseen"),
    [
        ("./start", {"start": SH + 'cd "$(dirname "$0")"; exec "bin/$NAME"'}, "bin/store"),
        ("./bin/start", {"bin/start": SH + 'cd "${0%/*}/.."; exec python3 -m store'}, "store/__main__.py"),
        ("python3 {here}/bin/main.py", {"bin/main.py": "load(Path(__file__).parents[1])"}, "store.py"),
        ("python3 {here}/main.py", {"main.py": "import store.raft", "store/__init__.py": ""}, "store/raft.py"),
        ("./venv/bin/python -m store", {"venv/bin/python": ELF}, "venv/lib/store.py"),
        ("java -jar {here}/app.jar", {"app.jar": "PK"}, "lib/raft.jar"),
        ("env -C / -- true --manifest-path {here}/Cargo.toml", {"Cargo.toml": ""}, "src/main.rs"),
        ("./bin/store", {"bin/store": ELF + "$ORIGIN/../lib"}, "lib/libraft.so"),
        ("./launcher", {"launcher": ELF}, "libexec/store"),
    ],
)
def test_equal_files_that_may_load_others_are_not_called_the_same(command, files, unseen):
    write_sides(command, {**files, unseen: ELF})
    append(f"new/{unseen}")
    plan = plan_of("old/s.toml new/s.toml")
    assert (plan.experiment.is_aa_test, plan.experiment.may_be_aa_test) == (False, True)
    assert "is unknown" in plan.announcement
    assert plan_of("old/s.toml old/s.toml").experiment.is_aa_test


@pytest.mark.parametrize(
    ("command", "files"),
    [
        ("LOG=info ./real", {"real": ELF + "bad $ORIGIN in a zone"}),
        ("nice {here}/real", {"real": SH + 'exec /bin/true "$1"'}),
        ("python3 {here}/main.py", {"main.py": "import helper", "helper.py": "serve(sys.argv[1])"}),
    ],
)
def test_copies_that_load_nothing_else_are_the_same(command, files):
    write_sides(command, files)
    append("new/notes.txt")
    assert plan_of("old/s.toml new/s.toml").experiment.is_aa_test


@pytest.mark.parametrize("file", ["new/s.toml", "own.py"])
def test_the_launch_file_and_the_locustfile_may_not_change(file):
    Path("own.py").touch()
    side = plan_of("old/s.toml new/s.toml -f own.py").identities["B"]
    append(file, "# more")
    assert side.changed_file() == Path(file).absolute()


def test_a_link_that_is_moved_to_another_build_is_a_change():
    append("new/etcd")
    Path("current").symlink_to("old")
    side = plan_of("current/etcd new/etcd").identities["A"]
    Path("current").unlink()
    Path("current").symlink_to("new")
    assert side.changed_file() == Path("current/etcd").absolute()


def test_logs_results_and_an_equal_rebuild_are_no_change():
    Path("new/s.toml").write_text(LAUNCH)
    Path("new/build/out").mkdir()
    append("new/node.log")
    plan = plan_of("new/build new/s.toml --output-dir new/build/out")
    for name in ("node.log", "notes.txt", "build/app.log", "build/out/run.json"):
        append(f"new/{name}")
    shutil.copy("old/server", "new/server")
    assert [side.changed_file() for side in plan.identities.values()] == [None, None]


def test_the_launch_file_and_the_effective_variables_are_told_apart():
    append("old/s.toml", "[env]\nGOGC = 50\nBOTH = 1\n")
    append("new/s.toml", "nodes = 5\n[env]\nBOTH = 2\n")
    launch_file, variable = differences("old/s.toml new/s.toml --launch-env BOTH=3")
    assert (launch_file[0], variable) == ("launch file", ("variable", "GOGC", "50", None))


@pytest.mark.parametrize(
    ("vary", "expected"),
    [
        ("users=10,1", [("parameter", "users", "10", "1")]),
        ("payload_kind=json,same", [("parameter", "payload-kind", "json", "same")]),
        ("payload=1KB,1024", []),
        ("GOGC=1,1", []),
        ("TOKEN_TTL=5s,9s", [("variable", "TOKEN_TTL", "5s", "9s")]),
        ("MY_TOKEN=hunter1,hunter2", [("variable", "MY_TOKEN", "(hidden)", "(hidden)")]),
        ("DB=pg://u:hunter1@a,pg://u:hunter1@b", [("variable", "DB", "pg://(hidden)@a", "pg://(hidden)@b")]),
    ],
)
def test_what_is_varied_differs_unless_its_values_are_equal(vary, expected):
    assert differences(f"old/etcd --vary {vary}") == expected
    experiment = plan_of(f"old/etcd --vary {vary}").experiment
    assert "hunter" not in str(ExperimentResult(experiment).document())
    assert not experiment.same_spec


def test_a_secret_can_not_be_guessed_from_a_fingerprint():
    one, other = (plan_of(f"old/etcd --vary MY_TOKEN={values}").experiment for values in ("a,b", "c,d"))
    assert one.fingerprints == other.fingerprints


@pytest.mark.parametrize("name", ["TOKEN", "Auth__ApiKeys__0__Key", "DB_PASSWORD", "SECRET_ITEMS", "TOKEN_PROFILE"])
def test_a_credential_is_a_secret(name):
    assert is_secret_name(name)


@pytest.mark.parametrize("name", ["TOKEN_TTL", "ETCD_AUTH_TOKEN_TTL", "Auth__TokenLifetime", "KEY_CACHE_SIZE", "GOGC"])
def test_a_setting_about_credentials_is_none(name):
    assert not is_secret_name(name)


@pytest.mark.parametrize(
    ("variable", "line"),
    [
        ("Raft__Interval", "raft:interval is 5"),
        ("GOGC", "…" + 119 * "x" + " GOGC=(hidden) " + 70 * "y" + "…"),
        ("GOG", ""),
    ],
)
def test_a_log_line_that_names_a_variable_is_quoted_in_part(tmp_path, variable, line):
    (tmp_path / "node.log").write_text(f"started\nraft:interval is 5\n{500 * 'x'} GOGC=hunter {500 * 'y'}\n")
    folders = [tmp_path / "gone", tmp_path]
    remember(["hunter"])
    assert line_that_names(variable, folders) == line


@pytest.mark.parametrize(
    ("variable", "setting"),
    [
        ("AUDIT__enabled", "AUDIT__enabled"),
        ("Audit__Enable", "Audit__Enabled"),
        ("Audit_Enabled", "Audit__Enabled"),
        ("Raft__BatchMaxWaitMs", ""),
        ("DOTNET_gcServer", ""),
    ],
)
def test_a_varied_variable_is_looked_up_in_the_settings_of_a_confman_build(variable, setting):
    write_files("old/build", {"appsettings.json": '{"Audit": {"Enabled": true}, "Raft": {"BatchMaxSize": 50}}'})
    (difference,) = plan_of(f"old/build --vary {variable}=0,1").experiment.differences
    assert difference.setting == setting
