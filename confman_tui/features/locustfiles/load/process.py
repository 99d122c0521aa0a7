"""Starts and ends a locustfile's worker, and checks a file by importing it in one."""

import contextlib
import json
import os
import signal
import socket
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import gevent
import gevent.os
import gevent.socket
from msgspec.structs import replace as replace_fields

from confman_tui.clients.addresses import parse_nodes
from confman_tui.core.child_process.start import child_environment, start
from confman_tui.core.environment import user_environment
from confman_tui.core.errors import UsageError
from confman_tui.core.secret import hide, remember
from confman_tui.core.text.secret_forms import remember_inherited
from confman_tui.core.tiers import TIERS, namespaces_of
from confman_tui.features.locustfiles.load import protocol
from confman_tui.load.workers.clock_offset import clock_anchor
from confman_tui.load.workers.plan import WorkerError
from confman_tui.load.workers.protocol.messages import sanitize_own_text, sanitize_text
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings import Settings
from confman_tui.workloads.data.key_registry import write_registry

IMPORT_TIMEOUT_S = 60.0
"""The time limit for importing a locustfile, and also for running its ``init`` listeners."""
_MADE_UP_NODE = "http://cluster.invalid:80"
"""The host for a file's check if no node is known yet. A default address might be another cluster's."""
MAX_OUTPUT_BYTES = 1 << 20
"""Only this many bytes at the end of a worker's output are saved."""


class WorkerProcess:
    """The main process's handle on a locustfile worker. Used on one thread; waiting methods yield to gevent."""

    def __init__(
        self,
        plan: RunPlan,
        index: int,
        registry_file: str,
        arguments: Sequence[str],
        links: Sequence[int] = (),
        node: str = "",
    ) -> None:
        """Start worker number ``index``, or the master; `LoadLocustfile` has the arguments. Raises WorkerError."""
        job = protocol.LoadLocustfile(
            replace(plan, csv_prefix=None), index, registry_file, clock_anchor(), tuple(arguments), tuple(links), node
        )
        self.name = job.name
        self._plan = plan
        self._output = bytearray()
        variables = user_environment()
        remember([plan.api_key])
        remember_inherited(variables)
        ours, theirs = socket.socketpair()
        self._pipe, sink = os.pipe()
        try:
            module = "confman_tui.features.locustfiles.load.entry"
            self.process = start(module, str(theirs.fileno()), output=sink, inherit=[theirs.fileno(), *links])
        except OSError as error:
            ours.close()
            os.close(self._pipe)
            raise WorkerError(f"{self.name} can't be started: {error.strerror or error}") from None
        finally:
            theirs.close()
            os.close(sink)
        self._hand_over_withheld(variables)
        self._connection = gevent.socket.socket(fileno=ours.detach())
        self.messages = protocol.incoming(self._connection)
        self._reader = gevent.spawn(self._read_output)
        self.send(job)

    def _hand_over_withheld(self, variables: dict[str, str]) -> None:
        """Send the variables that children don't inherit through the pipe, where other processes can't read them."""
        inherited = child_environment()
        data = json.dumps({name: value for name, value in variables.items() if name not in inherited}).encode()
        assert self.process.stdin is not None
        with contextlib.suppress(OSError):
            while data:
                data = data[os.write(self.process.stdin.fileno(), data) :]
        self.process.close_input()  # input() must fail, not block

    def send(self, message: protocol.Message) -> None:
        with contextlib.suppress(OSError):
            protocol.send(self._connection, message)

    def wait_until_loaded(self) -> protocol.LocustfileLoaded:
        """Wait until the worker has imported the locustfile, or has run its ``init`` listeners. Raises UsageError."""
        path = self._plan.workload.locustfile
        with gevent.Timeout(
            IMPORT_TIMEOUT_S, UsageError(f"{path} did not finish loading within {IMPORT_TIMEOUT_S:g} s")
        ):
            loaded: protocol.LocustfileLoaded | None = next(self.messages, None)
        if loaded is None:
            raise UsageError(f"{path} ended its worker while loading: {self.describe_exit()}")
        if loaded.error:
            raise UsageError(sanitize_own_text(loaded.error, 600))
        remember(loaded.secrets)
        return replace_fields(loaded, secrets=())

    def describe_exit(self) -> str:
        """Return the worker's exit status as text, with the last line of its output."""
        self._reader.join(0.5)
        last_line = self.output.strip().rpartition("\n")[2]
        status = self.process.exit_status_text()
        return f"{status} ({sanitize_text(last_line, 200)})" if last_line else status

    @property
    def output(self) -> str:
        """What the locustfile printed and logged, with secrets hidden."""
        return hide(self._output.decode(errors="replace"))

    def _read_output(self) -> None:
        gevent.os.make_nonblocking(self._pipe)
        while data := gevent.os.nb_read(self._pipe, 1 << 16):
            self._output += data
            del self._output[:-MAX_OUTPUT_BYTES]
            gevent.sleep(0.001)  # a file that prints without end must not keep this thread busy

    def kill(self) -> None:
        with contextlib.suppress(OSError):
            os.killpg(self.process.pid, signal.SIGKILL)

    def close(self) -> None:
        self.kill()
        self.process.end(0.0)
        self._reader.join(0.2)
        self._reader.kill()
        self.messages.close()
        self._connection.close()
        os.close(self._pipe)


def start_processes(plan: RunPlan, registry_file: str, arguments: Sequence[str], node: str) -> Iterator[WorkerProcess]:
    """Yield the only worker or, as ``locust --processes`` has them, a master and then its workers."""
    if plan.workers == 1:
        yield WorkerProcess(plan, 0, registry_file, arguments, node=node)
        return
    with contextlib.ExitStack() as ours:
        pairs = [[ours.enter_context(end).fileno() for end in socket.socketpair()] for _ in range(plan.workers)]
        yield WorkerProcess(plan, protocol.MASTER_INDEX, registry_file, arguments, [pair[0] for pair in pairs], node)
        for index, pair in enumerate(pairs):
            yield WorkerProcess(plan, index, registry_file, arguments, pair[1:], node)


def check_locustfiles(settings: Settings) -> None:
    """Import each locustfile in a worker, with a dummy list of seeded keys, as nothing is seeded yet. Raises UsageError
    if a file can't be imported, or if Locust's options are wrong or unsupported."""
    namespaces = namespaces_of(TIERS[settings.tier])
    arguments = settings.locust_arguments or ()
    node = _MADE_UP_NODE if settings.nodes is None else parse_nodes(settings.nodes)[0]
    with tempfile.TemporaryDirectory(prefix="confman-tui-") as folder:
        registry = Path(folder) / "key-registry.json"
        write_registry(registry, ((name, f"key-{n:012x}") for name in namespaces for n in range(100)))
        for one in settings.locustfile_scenarios:
            plan = RunPlan(
                scenario=one.name,
                users=one.users,
                duration_s=one.duration_s,
                target=one.target,
                workload=one.workload,
                payload_bytes=settings.payload_bytes,
                namespaces=namespaces,
                keys=(),
                api_key=settings.api_key,
                workers=max(1, settings.workers),
            )
            with contextlib.closing(WorkerProcess(plan, 0, str(registry), arguments, node=node)) as worker:
                worker.wait_until_loaded()
