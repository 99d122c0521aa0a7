"""Does ``--routing round-robin`` fail for as long as a real Kubernetes API server on the same etcd?

    python -m tests.benchmarks.kube_apiserver [--repeat N] [--serial]

Needs etcd, openssl and kube-apiserver (conda-forge: kubernetes-server) on the PATH. Ten writers update ConfigMaps
through the API server while write-10u runs, both with a 10 s timeout and a 40 s keep-alive. The failure period runs
from the fault to the end of the last failed request. Timeouts decide it, not CPU, so the three faults run at the same
time, each on its own etcd and API server: about two minutes, or four with --serial.
"""

import argparse
import json
import secrets
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import httpx

from confman_tui.storage.files.timeline_rows import read_timeline
from tests.support.etcd_members import etcd_members
from tests.support.program import StartedProgram
from tests.support.waiting import wait_for

TIMEOUT_S, KEEPALIVE_S = 10, 40
FAULTS = {"leader kill": 20, "leader pause": 55, "follower pause": 55}
"""Seconds of observation. A pause outlasts keep-alive plus timeout, so that clients must recover by themselves."""
WRITERS, THINK_S = 10, 0.5
TOLERANCE = 0.25
CONFIGMAPS = "/api/v1/namespaces/default/configmaps"


@contextmanager
def api_server(etcd_urls, folder):
    """A ready API server on loopback, as a client for it."""
    key, cert, tokens, token = folder / "key.pem", folder / "cert.pem", folder / "tokens.csv", secrets.token_hex(16)
    request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=api -addext subjectAltName=IP:127.0.0.1"
    subprocess.run([*request.split(), "-keyout", key, "-out", cert], check=True, capture_output=True)
    tokens.write_text(f"{token},admin,1,system:masters\n")
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    options = {
        "etcd-servers": ",".join(etcd_urls),
        "bind-address": "127.0.0.1",
        "advertise-address": "127.0.0.1",
        "endpoint-reconciler-type": "none",
        "secure-port": port,
        "tls-cert-file": cert,
        "tls-private-key-file": key,
        "token-auth-file": tokens,
        "service-account-key-file": key,
        "service-account-signing-key-file": key,
        "service-account-issuer": f"https://127.0.0.1:{port}",
    }
    log = folder / "apiserver.log"
    with log.open("w") as output:
        command = ["kube-apiserver", *(f"--{name}={value}" for name, value in options.items())]
        process = subprocess.Popen(command, stdout=output, stderr=output, cwd=folder)
    try:
        with httpx.Client(
            base_url=f"https://127.0.0.1:{port}",
            headers={"Authorization": f"Bearer {token}"},
            verify=ssl.create_default_context(cafile=cert),
            timeout=TIMEOUT_S,
            trust_env=False,
        ) as client:
            for path in ("/readyz", "/api/v1/namespaces/default"):
                wait_for(lambda path=path: succeeds(client, "GET", path), lambda: log.read_text()[-1000:])  # type: ignore[misc]
            yield client
    finally:
        process.kill()
        process.wait()


def succeeds(client, method, path, body=None):
    with suppress(httpx.HTTPError):
        return client.request(method, path, json=body).is_success
    return False


def write_until(stop, client, name):
    """Update one ConfigMap again and again; returns when each failed request ended."""
    failures = []
    client.post(CONFIGMAPS, json={"metadata": {"name": name}}).raise_for_status()
    while not stop.wait(THINK_S):
        body = {"metadata": {"name": name}, "data": {"at": str(time.time())}}
        if not succeeds(client, "PUT", f"{CONFIGMAPS}/{name}", body):
            failures.append(time.time())
    return failures


def measure(fault, all_ready):
    """The API server's failure period, ours, and our write downtime and client stall, in seconds."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        cluster = stack.enter_context(etcd_members(3))
        client = stack.enter_context(api_server(cluster.urls, folder))
        flags = f"--routing round-robin --request-timeout {TIMEOUT_S}s --keepalive {KEEPALIVE_S}s --verify off"
        run = f"--headless --json --scenario write-10u --duration 5m --no-cleanup --nodes {','.join(cluster.urls)}"
        program = StartedProgram([*run.split(), *flags.split()], folder)
        stack.callback(program.process.kill)
        pool, stop = stack.enter_context(ThreadPoolExecutor(WRITERS)), threading.Event()
        stack.callback(stop.set)
        writers = [pool.submit(write_until, stop, client, f"writer-{number}") for number in range(WRITERS)]
        program.wait_said("write-10u")
        all_ready.wait(120)
        time.sleep(3)
        victim = cluster.leader() if fault.startswith("leader") else cluster.followers()[0]
        victim.process.send_signal(signal.SIGKILL if fault.endswith("kill") else signal.SIGSTOP)
        began = time.time()
        time.sleep(FAULTS[fault])
        stop.set()
        program.process.send_signal(signal.SIGINT)
        theirs = [at for writer in writers for at in writer.result()]
        program.wait_end()
        (result,) = json.loads(program.output.read_text())["scenarios"]
        rows = read_timeline(next(folder.rglob("*timeline.csv")), None).rows
    ours = [row.at + row.seconds / 2 for row in rows if row.failures]
    downtime_s = max((outage["seconds"] for outage in result["outages"]), default=0.0)
    return max([began, *theirs]) - began, max([began, *ours]) - began, downtime_s, result["client_stall_s"]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--repeat", type=int, default=1)
    parser.add_argument("--serial", action="store_true", help="one fault at a time, for a small machine")
    arguments = parser.parse_args()
    if missing := [name for name in ("etcd", "kube-apiserver", "openssl") if shutil.which(name) is None]:
        parser.error(f"not on the PATH: {', '.join(missing)}")
    print("| fault | API server fails for | round-robin fails for (± 0.5 s) | ratio | write downtime | client stall |")
    print("|---|---|---|---|---|---|")
    at_once, reached = 1 if arguments.serial else len(FAULTS), True
    for _ in range(arguments.repeat):
        with ThreadPoolExecutor(at_once) as pool:
            results = pool.map(measure, FAULTS, [threading.Barrier(at_once)] * len(FAULTS))
            for fault, (theirs, ours, downtime, stall) in zip(FAULTS, results, strict=True):
                ratio = ours / theirs if theirs else float("nan")
                reached &= abs(ratio - 1) <= TOLERANCE
                print(
                    f"| {fault} | {theirs:.1f} s | {ours:.1f} s | {ratio:.2f} | {downtime:.2f} s | {stall:.1f} s |",
                    flush=True,
                )
    return 0 if reached else 1


if __name__ == "__main__":
    sys.exit(main())
