"""Starts and ends the local worker processes, each with its own log file."""

import contextlib
import os
import re
import secrets
import shutil
import time
from dataclasses import dataclass, field
from pathlib import Path

from confman_tui.core import paths
from confman_tui.core.child_process.start import ChildProcess, start
from confman_tui.core.machine.processes import exists
from confman_tui.core.secret import Secret
from confman_tui.load.base_run import wait_until
from confman_tui.load.workers.clock_offset import clock_anchor
from confman_tui.load.workers.plan import WorkerConfig, WorkerError
from confman_tui.load.workers.protocol.messages import sanitize_text

WORKER_MODULE = "confman_tui.load.workers.local_worker"
CONNECT_TIMEOUT_S = 20.0
EXIT_TIMEOUT_S = 2.0
_MAX_LINE_LENGTH = 200


@dataclass
class LocalWorker:
    name: str
    process: ChildProcess
    log: Path
    ticket: str = field(repr=False)
    """A random secret that identifies this process to the master when it joins."""

    @property
    def pid(self) -> int:
        return self.process.pid

    def describe_exit(self) -> str:
        """Return how the process ended, with the last line of its log unless a signal ended it; empty while it runs."""
        code = self.process.poll()
        if code is None:
            return ""
        if code < 0:
            return f"ended by signal {-code}"
        line = ""
        with contextlib.suppress(OSError):
            line = self.log.read_text(encoding="utf-8", errors="replace").strip().rpartition("\n")[2].strip()
        return f"ended with code {code}{': ' + sanitize_text(line, _MAX_LINE_LENGTH) if line else ''}"


class Launcher:
    """Starts and ends the local workers of one program. Used on one thread."""

    def __init__(self, address: tuple[str, int], token: Secret) -> None:
        self._address = address
        self._token = token
        self._folder: Path | None = None
        self._started_count = 0
        self._all_exited_cleanly = True
        self.workers_by_pid: dict[int, LocalWorker] = {}
        """Workers by process ID; those that have ended stay until `reap`."""

    def start(self) -> LocalWorker:
        """Start another worker. Raises WorkerError if it can't be started, or its log can't be written."""
        self._started_count += 1
        name = f"worker-{self._started_count}"
        try:
            log = self._ensure_log_folder() / f"{name}.log"
            with log.open("wb") as output:
                process = start(WORKER_MODULE, str(log), output=output.fileno())
        except OSError as error:
            raise WorkerError(f"{name} can't be started: {error.strerror or error}") from None
        worker = LocalWorker(name, process, log, secrets.token_hex(16))
        self.workers_by_pid[process.pid] = worker
        host, port = self._address
        with contextlib.suppress(OSError):  # it has already ended, which the wait for it will notice
            process.send(WorkerConfig(host, port, name, CONNECT_TIMEOUT_S, self._token, clock_anchor(), worker.ticket))
        return worker

    def _ensure_log_folder(self) -> Path:
        if self._folder is None:
            state = paths.writable_folder_or_fallback(paths.state_dir())
            _remove_stale_logs(state)
            self._folder = paths.ensure_folder(state / f"workers-{os.getpid()}-{time.monotonic_ns():x}")
        return self._folder

    def reap(self, worker: LocalWorker) -> None:
        """Forget a worker that failed, and end it if it still runs. Its log is not removed."""
        self._all_exited_cleanly = False
        self._kill_and_forget(worker)

    def end_all(self) -> None:
        """Wait for the workers that were told to quit, kill any that don't, and remove the logs if all exited cleanly.
        Yields to gevent meanwhile, so that the quit messages are sent."""
        workers = list(self.workers_by_pid.values())
        # closing their standard input would end them too, but without time to leave properly
        wait_until(EXIT_TIMEOUT_S, lambda: all(worker.process.poll() is not None for worker in workers))
        for worker in workers:
            self._all_exited_cleanly = self._all_exited_cleanly and worker.process.poll() == 0
            self._kill_and_forget(worker)
        folder, self._folder = self._folder, None
        if folder is not None and self._all_exited_cleanly:
            shutil.rmtree(folder, ignore_errors=True)

    def _kill_and_forget(self, worker: LocalWorker) -> None:
        self.workers_by_pid.pop(worker.pid, None)
        worker.process.end(0.0)


def _remove_stale_logs(state_folder: Path) -> None:
    with contextlib.suppress(OSError):
        for folder in state_folder.glob("workers-*"):
            match = re.fullmatch(r"workers-(\d+)-[0-9a-f]+", folder.name)
            if match is not None and not exists(int(match[1])):
                shutil.rmtree(folder, ignore_errors=True)
