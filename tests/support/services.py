"""A tiny service manager for the servers that a test started, and a real sshd on loopback in front of it."""

import contextlib
import getpass
import os
import shlex
import shutil
import subprocess
from contextlib import contextmanager
from pathlib import Path

import psutil

from tests.support.needed_programs import missing
from tests.support.server_ports import server_port
from tests.support.waiting import wait_for

_SERVICE = """#!/bin/sh
cd "$(dirname "$0")" || exit 1
echo "$1 $2" >>calls
pid=$(cat "$2.pid")
case $1 in
start) sh "$2.sh" >>"$2.log" 2>&1 </dev/null & echo $! >"$2.pid"; echo $! >>started ;;
stop) kill -TERM "$pid"; while ps -o stat= -p "$pid" | grep -qv Z; do sleep 0.1; done ;;
*) kill -s "$1" "$pid" ;;
esac
"""


@contextmanager
def services(folder, members):
    """Yields a program that takes ``start``, ``stop`` or a signal's name, and a member's name. It logs to ``calls``."""
    folder.mkdir()
    for member in members:
        (folder / f"{member.name}.pid").write_text(str(member.process.pid))
        (folder / f"{member.name}.sh").write_text(f"exec {shlex.join(member.process.args)}\n")
    (folder / "started").touch()
    try:
        yield _script(folder / "service", _SERVICE)
    finally:
        for pid in (folder / "started").read_text().split():
            with contextlib.suppress(psutil.Error):
                if (process := psutil.Process(int(pid))).cwd() == str(folder.resolve()):
                    process.kill()


@contextmanager
def sshd(folder, service):
    """An sshd with throwaway keys on 127.0.0.1 to 127.0.0.3, where ``sudo systemctl`` controls the members n1 to n3.
    Yields a PATH whose ``ssh`` is the real one, configured for this server only."""
    server, client = shutil.which("sshd", path=f"{os.environ['PATH']}:/usr/sbin"), shutil.which("ssh")
    if server is None or client is None:
        missing("needs OpenSSH's server and client")
    folder.mkdir()
    for key in ("host", "user"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / key], check=True)
    port = server_port()
    path = f"{folder}:{os.environ['PATH']}"
    _configure(folder, port, path)
    _script(folder / "ssh", f'#!/bin/sh\nexec {client} -F {folder}/ssh_config "$@"\n')
    _script(folder / "sudo", '#!/bin/sh\nexec "$@"\n')
    which = "address=${SSH_CONNECTION% *}; [ $1 = kill ] && shift 2"
    _script(folder / "systemctl", f"#!/bin/sh\n{which}\nexec {service} $1 n${{address##*.}}\n")
    command = [server, "-D", "-f", f"{folder}/sshd_config", "-E", f"{folder}/log"]
    if os.getuid() == 0 and not Path("/run/sshd").is_dir():
        # As root it needs this empty directory, which is made in a mount namespace to leave the machine as it is.
        if subprocess.call(["unshare", "-m", "true"]):
            missing("sshd needs /run/sshd")
        command = [
            "unshare",
            "-m",
            "sh",
            "-c",
            'mount -t tmpfs run /run && mkdir /run/sshd && exec "$@"',
            "-",
            *command,
        ]
    log = folder / "log"
    log.touch()
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL)
    try:
        wait_for(lambda: log.read_text().count("Server listening") == 3, log.read_text)
        yield path
    finally:
        process.terminate()
        process.wait()


def _configure(folder, port, path):
    listen = "".join(f"ListenAddress 127.0.0.{number}:{port}\n" for number in (1, 2, 3))
    (folder / "sshd_config").write_text(
        f"{listen}HostKey {folder}/host\nAuthorizedKeysFile {folder}/user.pub\nAuthenticationMethods publickey\n"
        f"AllowUsers {getpass.getuser()}\nStrictModes no\nPidFile none\nDisableForwarding yes\nPermitUserRC no\n"
        f'ForceCommand env PATH={shlex.quote(path)} sh -c "$SSH_ORIGINAL_COMMAND"\n'
    )
    (folder / "known_hosts").write_text(f"test {(folder / 'host.pub').read_text()}")
    (folder / "ssh_config").write_text(
        f"Port {port}\nIdentityFile {folder}/user\nIdentitiesOnly yes\nIdentityAgent none\nBatchMode yes\n"
        f"HostKeyAlias test\nUserKnownHostsFile {folder}/known_hosts\nStrictHostKeyChecking yes\n"
    )


def _script(path, text):
    path.write_text(text)
    path.chmod(0o700)
    return path
