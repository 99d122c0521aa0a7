"""The state of one node of a demo or launched cluster."""

from dataclasses import dataclass
from pathlib import Path

from confman_tui.core.child_process.start import ChildProcess
from confman_tui.core.node_log import LOG_FILE
from confman_tui.launch.failures.shutdown import Shutdown
from confman_tui.launch.node_exit import tells_of_taken_port


@dataclass
class NodeProcess:
    """One node's process, and the faults injected into it."""

    name: str
    url: str
    folder: Path
    process: ChildProcess | None = None
    paused: bool = False
    isolated: bool = False
    impaired: bool = False
    """Whether the node's Raft links are delayed, lossy or partly cut."""
    killed: bool = False
    """Whether this program killed or stopped the process."""
    shutdown: Shutdown | None = None
    """Set from our SIGTERM until it is known how the node has ended."""
    exit_reported: bool = False
    log_offset: int = 0
    """The size of the log when the process was started."""
    command_line: str = ""
    """The launched program's command line, without secrets; empty for a demo node of Confman's kind."""
    group: int | None = None
    """The process group of a launched program, until all its processes are known to have ended."""

    @property
    def exit_code(self) -> int | None:
        """None while the process runs, and before it is started."""
        return self.process.poll() if self.process is not None else None

    @property
    def pid(self) -> int | None:
        return self.process.pid if self.process is not None and self.process.poll() is None else None

    def has_ended_on_taken_port(self) -> bool:
        return self.exit_code is not None and tells_of_taken_port(self.folder / LOG_FILE, self.log_offset)
