"""Settings of the local and remote worker processes that generate load."""

from dataclasses import dataclass
from functools import partial

from confman_tui.core.secret import Secret
from confman_tui.settings import values, worker_token
from confman_tui.settings.command_table import LOAD_COMMANDS, WORKER
from confman_tui.settings.setting import setting

MAX_WORKERS = 64

_option = partial(setting, "workers")


@dataclass(frozen=True, kw_only=True)
class WorkerOptions:
    workers: int = _option(
        "--workers N",
        LOAD_COMMANDS,
        f"number of load-generating processes, 0 to {MAX_WORKERS}; 0: generate load in-process",
        values.integer_parser(0, MAX_WORKERS),
        "0",
    )
    expect_workers: int = _option(
        "--expect-workers N",
        LOAD_COMMANDS,
        "wait up to --wait for N remote workers (`confman-tui worker`)",
        values.integer_parser(0, MAX_WORKERS),
        "0",
    )
    master_bind: tuple[str, int] = _option(
        "--master-bind HOST:PORT",
        LOAD_COMMANDS,
        "address that workers connect to; port 0 picks a free one",
        values.address(0),
        "127.0.0.1:0",
    )
    master: tuple[str, int] | None = _option(
        "--master HOST:PORT", frozenset({WORKER}), "address of the master, as in its --master-bind", values.address(1)
    )
    worker_token: Secret | None = _option(  # noqa: RUF009 (it declares a field)
        "--worker-token TOKEN",
        LOAD_COMMANDS | {WORKER},
        "shared secret of master and workers: 128 random bits or more, in hex or base64 (default: generated, and "
        "printed with the join command)",
        worker_token.parse,
        secret=True,
        env_only=True,
        repr=False,
    )
    """The secret shared by master and workers, in lower-case hex digits; None if it is not set."""
