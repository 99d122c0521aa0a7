"""``confman-tui demo``: runs only the demo cluster, in the foreground, until a signal ends it."""

import os
import shlex
import time
from collections.abc import Callable
from urllib.parse import unquote

from confman_tui.core import signals
from confman_tui.core.errors import EXIT_INTERRUPTED, EXIT_OK, ClusterError
from confman_tui.launch.process_cluster import ProcessCluster
from confman_tui.systems import SYSTEMS
from confman_tui.systems.placeholders import API_KEY_FILE, SETUP_FOLDER

READY_TIMEOUT_S = 15.0
"""After this long without a leader a message is printed; the cluster keeps trying."""
EXIT_POLL_INTERVAL_S = 1.0


class _SignalReceived(Exception):
    """Leaves the foreground loop after SIGINT, SIGTERM or SIGHUP."""


def run_foreground(cluster: ProcessCluster, print_line: Callable[[str], None], timing_text: str = "") -> int:
    """Run the cluster until SIGINT, SIGTERM or SIGHUP, and return the exit code. Main thread only. A second signal
    kills the nodes and exits at once. Dead nodes are not restarted. ``timing_text`` is the banner's line on Raft's
    timeouts. Raises UsageError if the cluster can't start, ClusterError if it never gets ready."""
    cluster.how_to_restart = "end this command, and run it again"
    ended = False

    def end(name: str) -> None:
        if not ended:
            raise _SignalReceived

    def end_at_once(name: str) -> None:
        cluster.stop(0.0)
        os._exit(EXIT_INTERRUPTED)

    with signals.handle_exit_signals(end, end_at_once):
        started = False
        try:
            cluster.start()
            started = True
            _wait_and_print_banner(cluster, print_line, timing_text)
            while True:
                for ended_node in cluster.take_ended():
                    print_line(ended_node.explanation)
                time.sleep(EXIT_POLL_INTERVAL_S)
        except _SignalReceived:
            return EXIT_OK
        finally:
            ended = True
            if started:
                print_line(f"Stopping the {cluster.title}.")
            cluster.stop()


def _wait_and_print_banner(cluster: ProcessCluster, print_line: Callable[[str], None], timing_text: str) -> None:
    if not cluster.wait_ready(READY_TIMEOUT_S):
        missing = [url for url in cluster.urls if not cluster.alive(url)]
        if missing:
            raise ClusterError(f"The {cluster.title} failed to start: {', '.join(missing)} has ended.")
        print_line(f"No leader yet after {READY_TIMEOUT_S:g} s; the nodes keep trying.")
    print_line(f"The {cluster.title} is running:")
    pids = cluster.pids
    for url in cluster.urls:
        print_line(f"  {url}  (process {pids[url]})" if url in pids else f"  {url}  (has ended)")
    print_line(f"  data and log files: {cluster.data_folder}")
    if timing_text:
        print_line(f"  {timing_text}")
    if cluster.has_demo_exit_codes:
        print_line(
            "  acknowledged writes are "
            + ("fsynced (--demo-fsync)" if cluster.fsync else "not fsynced (no --demo-fsync)")
        )
        print_line(
            "API keys, in the header X-Api-Key: confman_dev_abc123 has full access, confman_dev_reader may read."
        )
    if cluster.issued_api_key and cluster.data_folder is not None:
        print_line(f"The API key, for CONFMAN_BENCH_API_KEY, is in {cluster.data_folder / SETUP_FOLDER / API_KEY_FILE}")
    source = unquote(SYSTEMS.reference_to(cluster.system).partition("?")[0])
    system = "" if source in SYSTEMS else f"--system {shlex.quote(source)} "
    print_line(f"In another terminal: confman-tui {system}--host {cluster.urls[0]} --nodes {','.join(cluster.urls)}")
    print_line(f"Ctrl-C or kill {os.getpid()} ends it.")
