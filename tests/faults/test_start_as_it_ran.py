"""Starting a killed node again as it ran, on real processes."""

import json
import os
import pty
import shutil
import signal
import subprocess
import sys
import time
from contextlib import ExitStack, suppress
from pathlib import Path

import psutil
import pytest

from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.faults.local_process import ListeningProcess
from confman_tui.faults.own_processes import on_macos, recording
from confman_tui.faults.own_processes.on_linux import service_unit
from confman_tui.faults.own_processes.one_time_flags import one_time_setting
from confman_tui.faults.own_processes.recording import record_start
from confman_tui.faults.own_processes.way_back import way_back
from confman_tui.settings.faults.injection import FaultInjectionMethods
from tests.support.launches import write_program
from tests.support.needed_programs import need
from tests.support.odd_servers import free_port
from tests.support.port_listener import answering_pid
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.linux

NODE = """
import json, os, resource, signal, socket, sys, time
open(f"pid-{os.getpid()}", "w").close()
if os.path.exists("fail"):
    sys.exit("unknown-secret")
while os.path.exists("hold"):
    time.sleep(0.01)
print(json.dumps({
    "arguments": sys.orig_argv, "folder": os.getcwd(), "environment": dict(os.environ), "umask": os.umask(0o27),
    "descriptors": os.listdir("/proc/self/fd"), "files": resource.getrlimit(resource.RLIMIT_NOFILE),
    "blocked": list(signal.pthread_sigmask(signal.SIG_BLOCK, ())), "hangup": signal.getsignal(signal.SIGHUP),
    "input": os.readlink("/proc/self/fd/0"), "niceness": os.nice(0),
}), flush=True)
print("error", file=sys.stderr, flush=True)
exec(os.environ.get("THEN", ""))
server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
while True:
    with server.accept()[0] as connection:
        connection.sendall(str(os.getpid()).encode())
"""


class Node:
    """A server in ``folder``, with its output in the files ``out`` and ``err`` there."""

    def __init__(self, folder):
        self.folder = folder
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.control = ExternalNodes((self.url,), FaultInjectionMethods(asks_user=True))
        self.stack = ExitStack()
        (folder / "node.py").write_text(NODE)

    def start(self, *words, before=(), program=sys.executable, variables=(), **options):
        with (self.folder / "out").open("w") as out, (self.folder / "err").open("w") as err:
            options = {"stdin": subprocess.DEVNULL, "stdout": out, "stderr": err, **options}
            command = [*before, program, "-S", "node.py", str(self.port), *words]
            environment = {"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", **dict(variables)}
            process = subprocess.Popen(command, cwd=self.folder, env=environment, **options)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        return self.serving_pid()

    def serving_pid(self):
        wait_for(lambda: answering_pid(self.url), lambda: (self.folder / "err").read_text())
        return answering_pid(self.url, DEADLINE_S)

    def kill(self):
        process = psutil.Process(self.serving_pid())
        self.control.kill(self.url)
        wait_for(lambda: not process.is_running() or has_ended(process))

    def reports(self):
        return [json.loads(line) for line in (self.folder / "out").read_text().splitlines()]

    def starts(self):
        return [int(file.name.removeprefix("pid-")) for file in self.folder.glob("pid-*")]


def way_back_of(pid):
    return way_back(FaultInjectionMethods(signals=True), ListeningProcess(pid, "", "node", ("node",)))


def why_not_startable(pid):
    return way_back_of(pid).why_not


def has_ended(process):
    with suppress(psutil.NoSuchProcess):
        return process.status() == psutil.STATUS_ZOMBIE
    return True


@pytest.fixture
def node(tmp_path):
    made = Node(tmp_path)
    with made.stack:
        yield made
        made.control.close()
        for pid in made.starts():
            with suppress(psutil.Error):
                if psutil.Process(pid).cwd() == str(tmp_path):
                    os.kill(pid, signal.SIGKILL)


@pytest.fixture
def as_on_macos(monkeypatch):
    monkeypatch.setattr(recording, "read_start", on_macos.read_start)
    monkeypatch.setattr(recording, "read_invocation", on_macos.read_invocation)


@pytest.mark.usefixtures("as_on_macos")
class TestOnMacos:
    def test_it_is_started_once_after_each_kill_also_as_an_orphan(self, node):
        node.start("two words", "", "last", variables={"TOKEN": "its own", "XPC_SERVICE_NAME": "0"})
        for starts in (2, 3):
            node.kill()
            (node.folder / "hold").touch()
            node.control.restart(node.url)
            wait_for(lambda starts=starts: len(node.starts()) == starts)
            assert "runs already" in node.control.restarter.why_not(node.url)
            (node.folder / "hold").unlink()
            assert [started.pid for started in wait_for(node.control.restarter.take_started)] == [node.serving_pid()]
        first, *later = [(report["arguments"], report["folder"], report["environment"]) for report in node.reports()]
        assert later == [first, first]

    @pytest.mark.parametrize("question", ["exe", "cwd", "environ", "cmdline", "open_files"])
    def test_what_reads_as_empty_is_refused(self, node, monkeypatch, question):
        pid = node.start()
        with monkeypatch.context() as patch:
            patch.setattr(psutil.Process, question, lambda process: "")
            assert why_not_startable(pid)

    @pytest.mark.parametrize("is_listed", [True, False])
    @pytest.mark.parametrize(("label", "is_job"), [("homebrew.mxcl.etcd", True), ("application.an.editor.1", False)])
    def test_a_job_of_launchd_is_refused(self, node, monkeypatch, is_listed, label, is_job):
        pid = node.start(variables={} if is_listed else {"XPC_SERVICE_NAME": label})
        write_program(node.folder / "launchctl", f"print('{pid if is_listed else '-'} 0 {label}')")
        with monkeypatch.context() as patch:
            patch.setenv("PATH", str(node.folder), prepend=":")
            patch.setattr(psutil.Process, "ppid", lambda process: 1)
            way = way_back_of(pid)
        assert (way.why_not, way.is_service) == (f"it belongs to the launchd job {label}" if is_job else "", is_job)

    def test_output_that_goes_to_no_file_is_no_sign_of_a_service(self, node):
        way = way_back_of(node.start(stdout=subprocess.PIPE))
        assert (way.why_not, way.is_service) == ("its output does not go to a file", False)

    def test_a_program_that_was_built_after_the_start_is_refused(self, node):
        copy = shutil.copy2(sys.executable, node.folder / "program")
        pid = node.start(
            program=copy, variables={"PYTHONHOME": sys.base_prefix, "LD_LIBRARY_PATH": f"{sys.base_prefix}/lib"}
        )
        assert why_not_startable(pid) == ""
        os.utime(copy, (0, time.time() + 60))
        assert "deleted or replaced" in why_not_startable(pid)


@pytest.mark.parametrize("is_macos", [False, True])
def test_a_node_in_a_terminal_is_to_be_started_there(node, request, is_macos):
    if is_macos:
        request.getfixturevalue("as_on_macos")
    for descriptor in (ends := pty.openpty()):
        node.stack.callback(os.close, descriptor)
    node.start(before=["setsid", "--ctty"], stdin=ends[1], stdout=ends[1])
    node.kill()
    assert node.control.restarter.why_never(node.url).endswith("; start it again in its terminal")


def test_it_runs_as_before_and_appends_to_its_files_after_each_kill(node):
    shell = ["sh", "-c", 'umask 27; ulimit -Sn 123; trap "" HUP; exec nice -n 3 "$@"', "sh"]
    variables = {"VAULT_TOKEN": "its own", "ODD": "\udcff\n=", "EMPTY": ""}
    node.start("two words", "", "\udcfe", "--name", "", before=shell, variables=variables)
    for _ in range(2):
        node.kill()
        node.control.restart(node.url)
        node.serving_pid()
    first, *later = node.reports()
    assert later == [first, first]
    assert (first["umask"], first["files"][0], first["hangup"]) == (0o27, 123, signal.SIG_IGN)
    assert (node.folder / "err").read_text() == "error\n" * 3


def test_it_is_no_descendant_of_ours_and_outlives_the_end(node):
    node.start()
    node.kill()
    node.control.restart(node.url)
    node.control.close()
    pid = node.serving_pid()
    assert os.getsid(pid) == pid
    assert pid not in [child.pid for child in psutil.Process().children(recursive=True)]


def test_an_input_file_and_no_output_are_kept(node):
    (node.folder / "in").touch()
    with (node.folder / "in").open() as source:
        node.start(stdin=source, stderr=subprocess.DEVNULL)
    node.kill()
    node.control.restart(node.url)
    assert Path(f"/proc/{node.serving_pid()}/fd/2").samefile(os.devnull)
    assert [report["input"] for report in node.reports()] == [str(node.folder / "in")] * 2


def test_a_first_argument_that_is_not_the_program_is_kept(node):
    node.start(program="node one", executable=sys.executable, variables={"PYTHONHOME": sys.base_prefix})
    node.kill()
    node.control.restart(node.url)
    assert psutil.Process(node.serving_pid()).cmdline()[0] == "node one"


def test_a_rotated_log_is_created_again_but_no_link_is_followed(node):
    node.start()
    node.kill()
    (node.folder / "out").rename(node.folder / "out.1")
    (node.folder / "out").symlink_to("other")
    command = node.control.restart(node.url)
    wait_for(lambda: command.returned)
    assert command.problem.startswith("can't be run")
    (node.folder / "out").unlink()
    node.control.restart(node.url)
    node.serving_pid()
    assert len(node.reports()) == 1
    assert not (node.folder / "other").exists()


def test_a_start_that_fails_names_the_log_without_quoting_it_and_can_be_repeated(node):
    node.start("--password", "hunter22")
    node.kill()
    (node.folder / "fail").touch()
    command = node.control.restart(node.url)
    wait_for(lambda: command.returned)
    assert command.problem == f"ended before the node responded; see {node.folder / 'err'}"
    assert "node.py" not in command.line
    assert "hunter22" not in node.control.describe(node.url, "restart")
    (node.folder / "fail").unlink()
    node.control.restart(node.url)
    assert node.serving_pid()


def test_nothing_is_started_beside_a_node_that_is_starting_or_serves(node):
    node.start()
    node.kill()
    (node.folder / "hold").touch()
    node.control.restart(node.url)
    wait_for(lambda: len(node.starts()) == 2)
    with pytest.raises(FaultRefusedError, match="it runs already"):
        node.control.restart(node.url)
    (node.folder / "hold").unlink()
    node.serving_pid()
    with pytest.raises(FaultRefusedError, match="listens there already"):
        node.control.restart(node.url)


def test_a_program_that_is_replaced_before_or_after_the_kill_is_not_started(node):
    copy = node.folder / "program"
    shutil.copy(sys.executable, copy)
    home = {"PYTHONHOME": sys.base_prefix, "LD_LIBRARY_PATH": f"{sys.base_prefix}/lib"}
    pid = node.start(program="./program", variables=home)
    assert why_not_startable(pid) == ""
    node.kill()
    copy.unlink()
    shutil.copy(sys.executable, copy)
    with pytest.raises(FaultRefusedError, match="deleted or replaced"):
        node.control.restart(node.url)
    pid = node.start(program="./program", variables=home)
    copy.unlink()
    assert "deleted or replaced" in why_not_startable(pid)


@pytest.mark.parametrize(
    ("words", "options", "why"),
    [
        ((), {"stdout": subprocess.PIPE}, "it writes to a pipe"),
        ((), {"stderr": subprocess.PIPE}, "it writes to a pipe"),
        ((), {"stdin": subprocess.PIPE}, "controls it through a pipe"),
        (("--config", "-"), {"stdin": subprocess.PIPE}, "reads from its standard input"),
        (("--config=/dev/fd/63",), {}, "given open files"),
        ((), {"variables": {"LISTEN_FDS": "1"}}, "given open files"),
        (("--force-new-cluster",), {}, "--force-new-cluster, which is meant for one start only"),
        ((), {"variables": {"THEN": "os.remove('out')"}}, "output file was deleted"),
        (("", "", ""), {}, "overwritten its command line"),
    ],
)
def test_what_cannot_be_repeated_is_known_before_the_kill(node, words, options, why):
    way = way_back_of(node.start(*words, **options))
    assert (why in way.why_not, way.is_service) == (True, False)
    node.kill()
    with pytest.raises(FaultRefusedError, match=why):
        node.control.restart(node.url)
    assert len(node.starts()) == 1


def test_a_title_in_place_of_the_arguments_is_refused(node):
    need("perl")
    script = '$0 = "store: serving"; $| = 1; print "\\n"; sleep 60'
    process = node.stack.enter_context(subprocess.Popen(["perl", "-e", script], stdout=subprocess.PIPE))
    node.stack.callback(process.kill)
    process.stdout.readline()
    assert why_not_startable(process.pid) == "it has overwritten its command line"


@pytest.mark.parametrize(
    ("units", "why"),
    [(("a.service", ""), "belongs to the service a.service"), (("", "b.service"), "b.service"), (("a", "a"), "")],
)
def test_it_must_be_in_the_same_service_as_this_program(node, monkeypatch, units, why):
    found = iter(units)
    monkeypatch.setattr("confman_tui.faults.own_processes.on_linux.service_unit", lambda _: next(found))
    refusal = why_not_startable(node.start())
    assert why in refusal
    assert bool(refusal) == bool(why)


def test_relative_paths_are_refused_once_the_process_has_left_its_folder(node):
    pid = node.start(variables={"PWD": str(node.folder), "THEN": "os.chdir('/')"})
    assert "changed its folder" in why_not_startable(pid)


@pytest.mark.parametrize(("stream", "why"), [("stdout", "it writes to a terminal"), ("stdin", "")])
def test_a_terminal_may_only_be_its_input(node, stream, why):
    for descriptor in (ends := pty.openpty()):
        node.stack.callback(os.close, descriptor)
    assert why_not_startable(node.start(**{stream: ends[1]})) == why


def test_a_pipe_that_it_has_merely_inherited_as_input_is_left_out(node):
    source, sink = os.pipe()
    os.close(sink)
    node.stack.callback(os.close, source)
    record = record_start(node.start(stdin=source, variables={"TOKEN": "hunter22"}))
    assert record.streams[0].path == os.devnull.encode()
    assert "hunter22" not in repr(record)


@pytest.mark.skipif(os.getuid() != 0, reason="needs root")
@pytest.mark.parametrize(
    ("change", "why"),
    [("os.seteuid(65534)", "another user|does not show"), ("os.chroot('.')", "in a container")],
)
def test_a_process_with_other_rights_is_refused(node, change, why):
    node.start(variables={"THEN": f"import encodings.idna; {change}"})
    node.kill()
    with pytest.raises(FaultRefusedError, match=why):
        node.control.restart(node.url)


@pytest.mark.parametrize(
    ("unit", "change", "why", "is_service"),
    [
        ("", "", "other namespaces", False),
        ("vault.service", "", "the service vault.service", True),
        ("containerd.service", "import encodings.idna; os.chroot('.')", "in a container", False),
    ],
)
def test_a_process_in_other_namespaces_is_refused_and_a_container_is_no_service(
    node, monkeypatch, unit, change, why, is_service
):
    if not shutil.which("unshare") or subprocess.run(["unshare", "--uts", "true"], check=False).returncode:
        pytest.skip("no namespace can be made here")
    units = iter([unit, ""])
    monkeypatch.setattr("confman_tui.faults.own_processes.on_linux.service_unit", lambda _: next(units))
    way = way_back_of(node.start(before=["unshare", "--uts"], variables={"THEN": change}))
    assert (why in way.why_not, way.is_service) == (True, is_service)


@pytest.mark.parametrize(
    ("groups", "unit"),
    [
        ("0::/system.slice/etcd.service\n", "etcd.service"),
        ("4:memory:/\n1:name=systemd:/system.slice/system-etcd.slice/etcd@1.service/main\n", "etcd@1.service"),
        ("0::/user.slice/user-1000.slice/user@1000.service/app.slice/consul.service\n", "consul.service"),
        ("0::/user.slice/user-1000.slice/user@1000.service/app.slice/vte-spawn-1f.scope\n", ""),
        ("0::/user.slice/user-1000.slice/session-4.scope\n", ""),
    ],
)
def test_a_terminal_or_login_is_no_service(groups, unit):
    assert service_unit(groups) == unit


@pytest.mark.parametrize(
    ("command", "variables", "found"),
    [
        ("etcd -force-new-cluster", {}, "-force-new-cluster"),
        ("etcd --force-new-cluster=true", {}, "--force-new-cluster"),
        ("etcd --force-new-cluster=false --initial-cluster-state new", {}, ""),
        ("etcd", {"ETCD_FORCE_NEW_CLUSTER": "1"}, "ETCD_FORCE_NEW_CLUSTER"),
        ("etcd", {"ETCD_FORCE_NEW_CLUSTER": "False", "DEV": "1", "RUSTC_BOOTSTRAP": "1"}, ""),
        ("etcd --config-file forced.yml", {}, "force-new-cluster in forced.yml"),
        ("etcd", {"ETCD_CONFIG_FILE": "forced.yml"}, "force-new-cluster in forced.yml"),
        ("etcd --config-file=usual.yml --config-file missing.yml", {}, ""),
        ("consul agent -server -bootstrap", {}, "-bootstrap"),
        ("consul agent -server -bootstrap-expect=3 -rejoin", {}, ""),
        ("consul agent -config-dir .", {}, "bootstrap in server.json"),
        ("consul agent -hcl bootstrap=true", {}, "bootstrap in -hcl"),
        ("consul agent -dev", {}, "-dev"),
        ("vault server --recovery=1", {}, "--recovery"),
    ],
)
def test_one_time_settings(tmp_path, command, variables, found):
    (tmp_path / "forced.yml").write_text("name: a\nforce-new-cluster: true\n")
    (tmp_path / "usual.yml").write_text("# force-new-cluster: true\nforce-new-cluster: false\n")
    (tmp_path / "server.json").write_text('{"server": true, "bootstrap": true}')
    assert one_time_setting(command.split(), variables, tmp_path) == found
