"""The state that the users of one run share: what to send, where to, and what is in flight. The engine builds it from a
`RunPlan`; under Locust's own ``locust`` command it comes from the BENCH_ environment variables."""

import re
from collections import defaultdict
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, Protocol

from gevent.event import Event
from gevent.lock import BoundedSemaphore

from confman_tui.clients.addresses import normalise
from confman_tui.clients.bounds import value_response_limit
from confman_tui.clients.failure_causes import SAVED_CAUSE_TEXT
from confman_tui.clients.node_names import full_name, short_names
from confman_tui.clients.policy import Credentials
from confman_tui.clients.redirects import target_of
from confman_tui.clients.tls import http2_context, make_context
from confman_tui.core.clock import now
from confman_tui.core.errors import UsageError
from confman_tui.core.nesting import parse_json
from confman_tui.core.secret import Secret
from confman_tui.core.sizes import MAX_PAYLOAD
from confman_tui.core.text.numbers import plural_s
from confman_tui.history.operation import OperationSink
from confman_tui.load.metrics.stalls import StallMeter
from confman_tui.load.operations.key_check import KeyCheck
from confman_tui.load.operations.mix import request_factories, weighted_mix
from confman_tui.load.operations.reads_and_writes import WriteMaker, seeded_key_reads
from confman_tui.load.operations.value_check import ValueCheck
from confman_tui.load.request_quota import RequestQuota
from confman_tui.load.rerouting import PendingConnections
from confman_tui.load.routing import Balancer
from confman_tui.load.schedule import CountedSchedule, Schedule
from confman_tui.load.targets import ROUTES, TargetBoard, Targets
from confman_tui.load.transport.client_pool import ClientPool
from confman_tui.load.transport.failures import ErrorReply, RequestFailure, failure_from_response
from confman_tui.load.transport.http_client import Http1Client, RawResponse
from confman_tui.load.transport.node_socket import ClientOptions
from confman_tui.load.transport.reply_text import reply_text
from confman_tui.load.user_numbers import UserNumbers
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.window import MeasuredWindow
from confman_tui.settings.scenarios import ReadRouting, Routing, Target
from confman_tui.settings.values import quote_input
from confman_tui.settings.workload import OperationKind, Workload
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import GRPC, HttpRequest, Meaning, ResponseOutcome
from confman_tui.systems.members import MAX_MEMBERS, NamesResponder
from confman_tui.workloads.data.key_registry import read_registry

_MIN_TROUBLE_INTERVAL_S = 0.05
"""The minimum time between two reports of a failed or stalled request: an outage can cause thousands a second."""
_OVERHEAD_BYTES_PER_LISTED_KEY = 1024
_MAX_ERROR_TEXTS = 40
"""The limit on distinct error texts, so that a server that keeps inventing new ones can't fill the memory."""


class RequestCounter(Protocol):
    """Counts a request that has ended. `Recorder.on_request` explains the last five arguments."""

    def __call__(
        self,
        kind: OperationKind,
        took_ms: float,
        body_bytes: int,
        failure: RequestFailure | None,
        node: str,
        member: str | None,
        late_us: int | None,
        redirect_us: int | None,
        began: float,
    ) -> None: ...


class RunContext:
    """The state shared by all users of one `locust.env.Environment`. Only their thread changes it."""

    def __init__(
        self, plan: RunPlan, board: TargetBoard, history: OperationSink | None = None, *, stock: bool = False
    ) -> None:
        """``history`` records the start and end of every write. ``stock`` means that Locust's own ``locust`` command
        runs the users: their classes then set the write share and think time, and redirects may lead to any node."""
        self.plan = plan
        self.board = board
        """Holds the current leader and the nodes that requests may go to."""
        self.history = history
        self.stock = stock
        self.count_request: RequestCounter | None = None
        """Replaces Locust's costly request event in a run without a locustfile, where nobody else can listen to it."""
        self.credentials = Credentials(plan.access, plan.api_key)
        self.make_client: type[ClientPool[RawResponse]] = Http1Client
        if plan.access.protocol == GRPC:
            from confman_tui.load.transport import grpc_client  # only now: protobuf costs each process memory

            self.make_client = grpc_client.GrpcClient
        self._pool: ClientPool[RawResponse] | None = None
        self.login_lock = BoundedSemaphore()
        self.login_locks_by_node = defaultdict[str, BoundedSemaphore](BoundedSemaphore)
        self._ssl_context: Any = None
        self.read_route = ROUTES[ReadRouting.LEADER if plan.target is Target.LEADER else plan.reads]
        self.write_route = ROUTES[plan.writes_to]
        self.balancer = None if plan.routing is Routing.HEALTHY else Balancer(plan.routing, plan.keepalive_s)
        if self.balancer is not None:
            self.read_route = self.write_route = self.balancer.choose
        self.pending_connections = PendingConnections(board)
        self.stalls = StallMeter()
        self.schedule = _schedule_of(plan)
        """When requests are due in an open loop; None in a closed loop."""
        counted_schedule = self.schedule if isinstance(self.schedule, CountedSchedule) else None
        self.quota = None if plan.count is None else RequestQuota(plan.count, counted_schedule)
        self.writes = WriteMaker(plan, digests=history is not None)
        self.reads = seeded_key_reads(plan)
        """One prepared read request for each seeded key."""
        self.value_check = None if history is None or plan.check_values == "off" else ValueCheck(plan, history)
        self.key_check = None if history is None else KeyCheck(plan, history)
        self.request_factories = request_factories(plan, self.reads, self.writes)
        self.next_request = weighted_mix(self.request_factories, plan.workload.mix)
        unknown = MAX_PAYLOAD if plan.keys and plan.write_share < 1 else 0
        system = SYSTEMS[plan.access.system]
        growth = 2 if system.facts.is_plugin else 1  # room for base64 or hex
        self.max_body_bytes = value_response_limit(growth * max(plan.payload_bytes, plan.seeded_bytes or unknown))
        if plan.key_space is not None:
            # base64 adds a third to each value
            self.max_body_bytes += max(1, plan.key_space.listed_count) * (
                plan.payload_bytes * 3 // 2 + _OVERHEAD_BYTES_PER_LISTED_KEY
            )
        self._report_trouble: Callable[[str], None] | None = getattr(history, "trouble", None)
        self._trouble_reported_at = 0.0
        self.users_exist = Event()
        self.load_begun = Event()
        """Users wait for `begin`, so that creating them takes nothing from the run and adds to no latency."""
        self.stopping = False
        """Whether the run is ending: users begin no request and stop waiting for a leader. Set by `stop`."""
        self.stopped = Event()
        """Set with `stopping`, for the users that wait because the quota is used up."""
        self.in_flight: dict[int, float] = {}
        """When each request in flight started, by user number. The first item is the oldest request."""
        self.node_getters: dict[int, Callable[[], str]] = {}
        """By user number, a function that returns the node of the user's request. These are called once a second, which
        is cheaper than recording the node of every request."""
        self.user_numbers = UserNumbers(plan.users)
        self._error_texts: set[str] = set()
        self._short_names: dict[str, str] = {}
        self._responder_id = system.responder if isinstance(system, NamesResponder) else lambda body: ""
        self._responder_ids = {""}
        if any(node.startswith("https:") for node in board.current.nodes):
            # reading the CAs must not count as the latency of the first requests; a wrong file fails those
            with suppress(UsageError):
                context = self.ssl_context()
                if plan.access.protocol == GRPC:
                    http2_context(context)

    def ssl_context(self, cafile: str | None = None) -> Any:
        """Return the users' shared TLS context; geventhttpclient's ``cafile`` is ignored. Raises UsageError."""
        if self._ssl_context is None:
            from gevent.ssl import SSLContext  # the standard library's class would block gevent's event loop

            self._ssl_context = make_context(self.plan.tls, SSLContext)
        return self._ssl_context

    def redirect_target(self, location: str, node: str) -> str | None:
        """Return the node that a redirect from ``node`` leads to, or None if it must not be followed."""
        targets = self.board.current
        nodes = targets.nodes
        if self.stock and (named := normalise(location)) and named.startswith(node.partition(":")[0] + ":"):
            # The `locust` command names only one node (--host). That node is trusted with the API key, so it is also
            # trusted to name the leader, if the scheme stays the same.
            nodes = (*nodes, named)
        return target_of(location, node, nodes, targets.others)

    def stop(self) -> None:
        self.stopping = True
        self.stopped.set()
        self.load_begun.set()
        if self.balancer is not None:
            self.balancer.stop()
        if self.schedule is not None:
            self.schedule.stop(now())

    def begin(self, window: MeasuredWindow, process: int = 0, processes: int = 1) -> None:
        """Let the users send, and start the warm-up and an open loop's schedule. ``processes`` generate the load, and
        ``process`` is this one's index, from 0. Their requests are due in turn, not all at the same moment."""
        self.writes.warmup_ends = window.start
        if self.quota is not None:
            self.quota.begin(window)
        if isinstance(self.schedule, CountedSchedule):
            self.schedule.begin_window(window, process / processes)
        elif self.schedule is not None:
            first_due_after_s = process / (processes * self.plan.rate) if self.plan.rate else 0.0
            self.schedule.begin(window.load_began + first_due_after_s, window.planned_end)
        self.load_begun.set()

    def set_rate(self, rate: float) -> None:
        if self.schedule is not None and not self.stopping:
            self.schedule.set_rate(rate, now())

    def report_trouble(self, at: float, description: str) -> None:
        """Tell `history` about a stalled request or a failure that suggests an outage, at most 20 times a second."""
        if self._report_trouble is not None and at - self._trouble_reported_at >= _MIN_TROUBLE_INTERVAL_S:
            self._trouble_reported_at = at
            self._report_trouble(description)

    def short_name(self, node: str) -> str:
        """Return the node's short name as used in error texts, such as ``:6100``."""
        if node not in self._short_names:
            self._short_names = {node: full_name(node), **short_names(self.board.current.nodes)}
        return self._short_names[node]

    def failure_of_response(
        self, node: str, request: HttpRequest, status: int, body: bytes, outcome: ResponseOutcome
    ) -> RequestFailure:
        """Return the failure for a node's error response, with the server's own message."""
        is_grpc = self.plan.access.protocol == GRPC
        failure = failure_from_response(status, outcome, self.short_name(node), grpc=is_grpc)
        # what a plug-in could not classify may be a successful read, whose body is a value
        if outcome.meaning is not Meaning.PLUGIN_ERROR or status >= 400:
            failure.reply = ErrorReply(node, None if is_grpc else status, reply_text(body, request.path, request.body))
        return failure

    def responder_name(self, body: bytes) -> str:
        """Return the name of the member that gave a response, or its ID if the member list lacks it. The name is empty
        if the response has no ID, or if a server has used more IDs than a cluster can have members."""
        member_id = self._responder_id(body)
        if member_id not in self._responder_ids and len(self._responder_ids) >= MAX_MEMBERS:
            return ""
        self._responder_ids.add(member_id)
        return self.board.current.member_names.get(member_id, member_id)

    def client_for_user(self, options: ClientOptions) -> ClientPool[RawResponse]:
        """Return a new client in a closed loop. In an open loop, return the one that all users share."""
        if self.schedule is None or self._pool is None:
            self._pool = self.make_client(options)
        return self._pool

    def node_in_flight(self, user: int) -> str | None:
        getter = self.node_getters.get(user)
        return None if getter is None else getter()

    def limit_error_text(self, failure: RequestFailure) -> None:
        """Replace a failure's text if it is a new one beyond the limit on distinct texts."""
        if len(self._error_texts) < _MAX_ERROR_TEXTS:
            self._error_texts.add(failure.text)
        elif failure.text not in self._error_texts:
            failure.text = f"{SAVED_CAUSE_TEXT[failure.cause]}: further texts"


def _schedule_of(plan: RunPlan) -> Schedule | None:
    if plan.rate is None:
        return None
    return Schedule(plan.rate) if plan.count is None else CountedSchedule(plan.rate, plan.count)


def context_from_variables(variables: Mapping[str, str], host: str, *, reads: bool, writes: bool) -> RunContext:
    """Build the context for Locust's own ``locust`` command from the BENCH_ environment variables. ``reads`` and
    ``writes`` say whether any user class sends those requests. Raises UsageError for a missing or invalid variable."""
    needed = ["BENCH_API_KEY"]
    if reads:
        needed.append("BENCH_KEY_REGISTRY_FILE")
    if writes:
        needed.append("BENCH_NAMESPACES")
    missing = [name for name in needed if not variables.get(name, "").strip()]
    if missing:
        raise UsageError(
            f"These user classes need the environment variable{plural_s(len(missing))} "
            f"{', '.join(missing)}: BENCH_API_KEY is Confman's key, BENCH_KEY_REGISTRY_FILE a JSON list of the keys "
            "to read, BENCH_NAMESPACES the namespaces to write to, a JSON list or separated by commas."
        )
    size = variables.get("BENCH_PAYLOAD_SIZE", "").strip() or "1024"
    if not size.isascii() or not size.isdigit() or not 0 < int(size) <= MAX_PAYLOAD:
        raise UsageError(f"BENCH_PAYLOAD_SIZE is {size!r}; allowed is a number of bytes from 1 to 50000000.")
    namespaces = _parse_namespaces(variables.get("BENCH_NAMESPACES", "")) if writes else ()
    node = host.rstrip("/")
    plan = RunPlan(
        scenario="",
        users=0,
        duration_s=None,
        target=Target.LEADER,
        workload=Workload.put_get(0.0),
        payload_bytes=int(size),
        namespaces=namespaces,
        keys=read_registry(Path(variables["BENCH_KEY_REGISTRY_FILE"].strip())) if reads else (),
        api_key=Secret(variables["BENCH_API_KEY"].strip()),
    )
    return RunContext(plan, TargetBoard(Targets(node, (node,), node, (node,))), stock=True)


_NAMESPACE_PATTERN = r"[A-Za-z0-9][A-Za-z0-9._/-]{0,252}"


def _parse_namespaces(text: str) -> tuple[str, ...]:
    """Parse BENCH_NAMESPACES, which is a JSON list or names separated by commas. Raises UsageError."""
    allowed = (
        'allowed is a JSON list of names, such as ["bench-small-000"], or names separated by commas; '
        "a name has letters, digits, dots, slashes, hyphens and underscores"
    )
    names: Any = text.split(",")
    if text.strip().startswith("["):
        try:
            names = parse_json(text)
        except ValueError:
            raise UsageError(f"BENCH_NAMESPACES begins like a JSON list but is not a valid one; {allowed}.") from None
    named = [name.strip() if isinstance(name, str) else name for name in names]
    for name in named:
        if name != "" and not (isinstance(name, str) and re.fullmatch(_NAMESPACE_PATTERN, name)):
            raise UsageError(f"BENCH_NAMESPACES: {quote_input(str(name))} is not a valid namespace name; {allowed}.")
    if not any(named):
        raise UsageError(f"BENCH_NAMESPACES names no namespace; {allowed}.")
    return tuple(dict.fromkeys(name for name in named if name))


def attach_context(environment: Any, context: RunContext) -> None:
    environment.run_context = context


def context_of(environment: Any) -> RunContext | None:
    return getattr(environment, "run_context", None)
