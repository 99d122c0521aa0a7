"""All uses of Locust's private names. Written for Locust 2.47; each function says what would make it unnecessary."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from types import SimpleNamespace
from typing import Any

from locust import argument_parser, runners
from locust.user.task import LOCUST_STATE_STOPPING


def has_begun(user: Any) -> bool:
    """Return whether a user's greenlet has begun to run tasks. Unnecessary once Locust exposes a user's state."""
    return user._state is not None


def stop_after_task(user: Any) -> None:
    """End a user after its current task, even if it is waiting. Unnecessary once `User.stop` spares waiting users."""
    user._state = LOCUST_STATE_STOPPING


def write_history_rows(writer: Any, at: float) -> None:
    """Write the ``_stats_history.csv`` rows for ``at`` (seconds since the epoch). Unnecessary once
    `StatsCSVFileWriter.stats_writer` writes its last rows when it is stopped."""
    writer._stats_history_data_rows(writer.stats_history_csv_writer, at)


def custom_arguments(events: Any) -> list[str]:
    """Return the flags that a locustfile adds to Locust's command line. Unnecessary once a parser can list them."""
    parser = argument_parser.get_empty_argument_parser(default_config_files=[])
    known = len(parser._actions)
    events.init_command_line_parser.fire(parser=parser)
    return [(action.option_strings or [action.dest])[-1] for action in parser._actions[known:]]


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
