"""All patches of Locust and all uses of its private names, which are checked at start-up. Each function says what would
make it unnecessary."""

import contextlib
import importlib
import inspect
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from types import SimpleNamespace
from typing import Any

import gevent
from locust import runners
from locust.stats import RequestStats, StatsEntry

from confman_tui.core.private_names import require_private_names

PRIVATE_NAMES = (
    "gevent.hub:Hub.print_exception",
    "locust.argument_parser:LocustArgumentParser.error",
    "locust.argument_parser:LocustArgumentParser.parse_args",
    "locust.argument_parser:LocustArgumentParser.secret_args_included_in_web_ui",
    "locust.clients:HttpSession.request",
    "locust.event:EventHook._handlers",
    "locust.event:EventHook.fire",
    "locust.main:get_locustfiles_locally",
    "locust.runners:HEARTBEAT_LIVENESS",
    "locust.runners:MASTER_HEARTBEAT_TIMEOUT",
    "locust.runners:MasterRunner._users_dispatcher",
    "locust.runners:MasterRunner.handle_message",
    "locust.runners:MasterRunner.reset_connection",
    "locust.runners:Runner.shape_greenlet",
    "locust.runners:Runner.spawn_users",
    "locust.runners:Runner.stop_users",
    "locust.runners:WORKER_LOG_REPORT_INTERVAL",
    "locust.runners:WORKER_REPORT_INTERVAL",
    "locust.runners:WorkerRunner._send_stats",
    "locust.runners:WorkerRunner.connect_to_master",
    "locust.runners:WorkerRunner.handle_message",
    "locust.runners:WorkerRunner.heartbeat_timeout_checker",
    "locust.runners:WorkerRunner.reset_connection",
    "locust.runners:rpc",
    "locust.stats:RequestStats.clear_all",
    "locust.stats:StatsCSVFileWriter._stats_history_data_rows",
    "locust.stats:StatsEntry.get_stripped_report",
    "locust.stats:StatsEntry.reset",
    "locust.user.task:LOCUST_STATE_STOPPING",
    "locust.user.task:LOCUST_STATE_WAITING",
    "locust.user.users:User._state",
    "locust.user.users:User.on_stop",
)
"""What is private or undocumented, replaced here, or overridden by our runners in `load/workers/`."""
_tasks = importlib.import_module("locust.user.task")  # the package's attribute of this name is the decorator


def check_private_names(names: Iterable[str] | None = None) -> None:
    """Raise UsageError if the installed Locust lacks one of the names. By default, those of ``locust.main`` are left
    out, since its import also imports the installed plug-ins."""
    if names is None:
        names = [name for name in PRIVATE_NAMES if not name.startswith("locust.main:")]
    require_private_names("Locust", names, oldest="2.47", newest="2.49")


# -- users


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


def before_on_stop(user: Any, callback: Callable[[], object]) -> None:
    """Call ``callback`` just before this user's ``on_stop``. Unnecessary once Locust has an event for it."""
    on_stop = user.on_stop

    def call_both() -> None:
        callback()
        on_stop()

    user.on_stop = call_both


def watch_fixtures(user_class: Any, on_set: Callable[[Any], None]) -> None:
    """Call ``on_set`` with each `PytestUser` of the class once it has its fixtures, which it creates only when it runs.
    Unnecessary once Locust has an event for new sessions."""

    def set_fixtures(user: Any, fixtures: list[object]) -> None:
        vars(user)["fixtures"] = fixtures
        on_set(user)

    user_class.fixtures = property(lambda user: vars(user).get("fixtures", ()), set_fixtures)


def replace_request(session: Any, request: Callable[..., Any]) -> None:
    """Replace the ``request`` of a user's HTTP client. Unnecessary once Locust has an event for a request's start."""
    session.request = request


# -- statistics


def listen_for_stats_resets(stats: RequestStats, on_reset: Callable[[], None], on_clear: Callable[[], None]) -> None:
    """Call ``on_reset`` before ``stats`` or one of their entries are reset, and ``on_clear`` before ``clear_all``.
    Locust also resets each new entry, and a worker's entries with each report: these don't count. Unnecessary once
    Locust fires ``reset_stats`` for every reset, and not only for the web UI's."""
    entry_class: Any = StatsEntry
    patched_stats: Any = stats
    reset_entry = entry_class.reset
    clear_all = stats.clear_all

    def tell_and_reset(entry: StatsEntry) -> None:
        if entry is stats.total or entry is stats.entries.get((entry.name, entry.method)):
            on_reset()
        reset_entry(entry)

    def report_and_reset(entry: StatsEntry) -> object:
        report = entry.serialize()
        reset_entry(entry)
        return report

    def tell_and_clear() -> None:
        on_clear()
        clear_all()

    entry_class.reset = tell_and_reset
    entry_class.get_stripped_report = report_and_reset
    patched_stats.clear_all = tell_and_clear


def write_history_rows(writer: Any, at: float, csv_writer: Any = None) -> None:
    """Write the ``_stats_history.csv`` rows for ``at`` (seconds since the epoch) to the file, or to ``csv_writer``.
    Unnecessary once `StatsCSVFileWriter` has a public way to get them."""
    writer._stats_history_data_rows(csv_writer or writer.stats_history_csv_writer, at)


# -- events and errors


def before_firing(event: Any, callback: Callable[[], object]) -> None:
    """Call ``callback`` each time before the event takes the list of its listeners. A listener that waited would miss
    those that are added meanwhile. Unnecessary once a runner starts its periodic events after ``init``."""
    fire = event.fire

    def call_and_fire(**arguments: Any) -> None:
        callback()
        fire(**arguments)

    event.fire = call_and_fire


def raise_listener_errors(event: Any) -> None:
    """Make an event raise the exceptions of its listeners. Unnecessary once Locust can do more than log them."""

    def fire(**arguments: Any) -> None:
        for listener in tuple(event._handlers):
            listener(**arguments)

    event.fire = fire


def filter_printed_errors(should_print: Callable[[BaseException], bool]) -> None:
    """Pass each exception that ends a greenlet to ``should_print``. Unnecessary once Locust has an event for them."""
    hub = gevent.get_hub()
    print_exception = hub.print_exception

    def print_if_wanted(context: object, kind: type, error: BaseException, trace: object) -> None:
        if should_print(error):
            print_exception(context, kind, error, trace)

    hub.print_exception = print_if_wanted


# -- Locust's command line


def intercept_parsing(
    parser: Any,
    change: Callable[[Any], Any],
    refuse: Callable[[str], None],
    default_words: Callable[[], list[str]] = lambda: sys.argv[1:],
) -> None:
    """Pass the parsed options through ``change``, and an error to ``refuse``, which must raise. ``default_words`` takes
    the place of ``sys.argv``. Unnecessary once ``main`` takes its options as an argument."""
    parse = parser.parse_args

    def parse_args(args: list[str] | None = None, *arguments: Any, **keywords: Any) -> Any:
        return change(parse(default_words() if args is None else args, *arguments, **keywords))

    parser.parse_args = parse_args
    parser.error = refuse


def run_main(locustfiles: Sequence[str]) -> None:
    """Run Locust's ``main`` with ``sys.argv`` and exactly these files, whose paths Locust would split at commas; raises
    SystemExit. Unnecessary once ``main`` takes the files as an argument."""
    main: Any = importlib.import_module("locust.main")  # imports installed plug-ins, which read the environment
    check_private_names(PRIVATE_NAMES)
    main.get_locustfiles_locally = lambda options: list(locustfiles)
    main.main()


# -- runners


def prepare_quick_stop() -> None:
    """Fill the table of all modules' files, which a runner's ``stop`` needs to name its caller. That takes about 0.1 s,
    and would count as load. Unnecessary once Locust announces the stop first."""
    inspect.getmodule(prepare_quick_stop.__code__)


def replace_spawn_users(runner: Any, spawn_users: Callable[..., list[Any]]) -> None:
    """Unnecessary once each user can be given a host of its own."""
    runner.spawn_users = spawn_users


def replace_stop_users(runner: Any, stop_users: Callable[[dict[str, int]], None]) -> None:
    """Unnecessary once Locust lets a removed user finish its request."""
    runner.stop_users = stop_users


def report_to_master_every(seconds: float) -> None:
    """Set how often this process's workers report their statistics; they send no log. Unnecessary once a runner takes
    its intervals as arguments."""
    module: Any = runners
    module.WORKER_REPORT_INTERVAL = seconds
    module.WORKER_LOG_REPORT_INTERVAL = -1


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
