"""All uses of Locust's private names, which are checked at start-up. Each function says what would make it
unnecessary."""

from __future__ import annotations

import contextlib
import importlib
from collections.abc import Callable, Iterable, Iterator
from types import SimpleNamespace
from typing import Any

from locust import runners

from confman_tui.core.private_names import require_private_names

PRIVATE_NAMES = (
    "locust.user.users:User._state",
    "locust.user.task:LOCUST_STATE_STOPPING",
    "locust.stats:StatsCSVFileWriter._stats_history_data_rows",
    "locust.runners:WorkerRunner._send_stats",
    "locust.runners:MasterRunner._users_dispatcher",
    "locust.runners:rpc",
)
"""What the built-in users, their workers and the CSV files need."""
MAIN_NAMES = (
    "locust.user.task:LOCUST_STATE_WAITING",
    "locust.runners:Runner.stop_users",
    "locust.main:get_locustfiles_locally",
    "locust.runners:Runner.spawn_users",
    "locust.runners:Runner.shape_greenlet",
    "locust.runners:rpc",
    "locust.runners:HEARTBEAT_LIVENESS",
    "locust.runners:MASTER_HEARTBEAT_TIMEOUT",
    "locust.runners:MasterRunner.handle_message",
    "locust.argument_parser:LocustArgumentParser.secret_args_included_in_web_ui",
)
"""The undocumented names that a locustfile's worker needs."""
_tasks = importlib.import_module("locust.user.task")  # the package's attribute of this name is the decorator


def check_private_names(names: Iterable[str] = PRIVATE_NAMES) -> None:
    """Raise UsageError if the installed Locust lacks one of the names."""
    require_private_names("Locust", names, oldest="2.47", newest="2.48")


def has_begun(user: Any) -> bool:
    """Return whether a user's greenlet has begun to run tasks. Unnecessary once Locust exposes a user's state."""
    return user._state is not None


def stop_after_task(user: Any) -> None:
    """End a user after its current task, even if it is waiting. Unnecessary once `User.stop` spares waiting users."""
    user._state = _tasks.LOCUST_STATE_STOPPING


def is_waiting(user: Any) -> bool:
    """Return whether a user is between two tasks. Unnecessary once Locust exposes a user's state."""
    return bool(user._state == _tasks.LOCUST_STATE_WAITING)


def is_stopping(user: Any) -> bool:
    """Return whether a user is to end after its current task. Unnecessary once Locust exposes a user's state."""
    return bool(user._state == _tasks.LOCUST_STATE_STOPPING)


def write_history_rows(writer: Any, at: float, csv_writer: Any = None) -> None:
    """Write the ``_stats_history.csv`` rows for ``at`` (seconds since the epoch) to the file, or to ``csv_writer``.
    Unnecessary once `StatsCSVFileWriter` has a public way to get them."""
    writer._stats_history_data_rows(csv_writer or writer.stats_history_csv_writer, at)


def run_main(locustfile: str) -> None:
    """Run Locust's ``main`` with ``sys.argv`` and exactly this file, whose path Locust would split at commas; raises
    SystemExit. Unnecessary once ``main`` takes the files as an argument."""
    main: Any = importlib.import_module("locust.main")  # imports installed plug-ins, which read the environment
    check_private_names(MAIN_NAMES)
    main.get_locustfiles_locally = lambda options: [locustfile]
    main.main()


def ignore_missed_heartbeats() -> None:
    """Keep a busy master or worker from being given up, in a process whose end the program notices by itself.
    Unnecessary once a runner takes its timeouts as arguments."""
    module: Any = runners
    module.HEARTBEAT_LIVENESS = module.MASTER_HEARTBEAT_TIMEOUT = 10**9


def send_stats(worker: Any) -> None:
    """Send a worker's statistics to its master now. Unnecessary once `WorkerRunner` has a public way to."""
    worker._send_stats()


def users_dispatcher(master: Any) -> Any:
    """Return the dispatcher that assigns users to workers, or None before a run. Unnecessary once `MasterRunner` has a
    public way to remove a lost worker."""
    return master._users_dispatcher


@contextlib.contextmanager
def replaced_sockets(
    *, server: Callable[..., Any] | None = None, client: Callable[..., Any] | None = None
) -> Iterator[None]:
    """Within this context, a new `MasterRunner` gets its socket from ``server`` and a new `WorkerRunner` from
    ``client``, both called as Locust calls its own. No other thread may create a runner meanwhile. Unnecessary once a
    runner takes its socket as an argument."""
    module: Any = runners
    own = module.rpc
    module.rpc = SimpleNamespace(Server=server, Client=client)
    try:
        yield
    finally:
        module.rpc = own
