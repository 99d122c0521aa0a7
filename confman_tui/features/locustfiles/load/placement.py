"""Starts a worker's share of a locustfile's users, and keeps each one pointed at the node that ``--reads`` chooses.

Locust has one ``host`` for a whole user class, but we need one for each user, and it must change when the leader
does. So we take over the spawning: the class's host is set just before each user is created, and then copied to the
instance. When the `Targets` change, each user's ``host`` and the base URLs of its HTTP sessions are rewritten. A class
whose host is another service is left alone; `hosts.py` decides which those are.
"""

from collections.abc import Collection
from itertools import count
from typing import Any, NamedTuple

from locust import FastHttpUser, HttpUser
from locust.clients import HttpSession
from locust.contrib.fasthttp import FastHttpSession
from locust.runners import STATE_SPAWNING
from locust.user.users import PytestUser

from confman_tui.clients.tls import DEFAULT_TLS_OPTIONS, TlsOptions, make_context
from confman_tui.features.locustfiles.load.hosts import on_node, other_services, without_credentials
from confman_tui.features.locustfiles.load.meter import Meter
from confman_tui.features.locustfiles.load.protocol import LoadLocustfile
from confman_tui.load.context import context_of
from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.targets import ROUTES, Targets

_HTTP_USERS = (HttpUser, FastHttpUser, PytestUser)
_HTTP_SESSIONS = (HttpSession, FastHttpSession)


class _PlacedUser(NamedTuple):
    number: int
    user: Any
    host: str
    """The host that we last gave the user."""


class UserPlacement:
    """Gives each user a host of its own, where Locust has one for a whole class."""

    def __init__(
        self, environment: Any, job: LoadLocustfile, meter: Meter, given_host: str, usual_ports: Collection[int]
    ) -> None:
        """``given_host`` is the user's value of Locust's ``--host``, or empty; ``usual_ports`` are the system's."""
        self._environment = environment
        self._job = job
        self._meter = meter
        self._route = ROUTES[job.plan.reads]
        self._targets = Targets()
        self._given_host = given_host
        self._initial_host = ""
        """The host that `attach` gave the environment. If that has another one later, a listener has set it."""
        self._original_hosts: dict[type, object] = {}
        """Each class's host as Locust would have it."""
        self._placed: dict[Any, _PlacedUser] = {}
        """The running users, by greenlet."""
        self._usual_ports = usual_ports
        self._other_services: set[str] = set()
        """The names of the classes whose host is not the cluster."""
        self._numbers = count(job.index, job.plan.workers)
        """This worker's user numbers. Of 3 workers, the second has 1, 4, 7 and so on."""

    def attach(self, targets: Targets) -> None:
        """Take over the spawning of users. Call this before the locustfile's ``init`` listeners run."""
        environment = self._environment
        runner = environment.runner
        self.set_targets(targets)
        self._initial_host = on_node(self._given_host, targets.for_leader(0) or "")
        environment.host = self._initial_host
        environment.parsed_options.host = self._initial_host
        if not self._job.is_master:
            runner.worker_count = self._job.plan.workers
            locust_hacks.replace_spawn_users(runner, self._spawn_users)

    def record_class_hosts(self) -> list[str]:
        """Note the host of each class, before Locust overwrites it with the environment's at the start. Return remarks
        on hosts that differ."""
        self._original_hosts = {user_class: user_class.host for user_class in self._environment.user_classes}
        if self._common_host():
            return []
        hosts = {}
        for user_class, host in self._original_hosts.items():
            if host or issubclass(user_class, _HTTP_USERS):
                hosts[user_class.__name__] = host
        nodes = (*self._targets.nodes, *self._targets.others)
        self._other_services, remarks = other_services(hosts, nodes, self._usual_ports)
        return [self._meter.sanitize(text, 300) for text in remarks]

    def _common_host(self) -> object:
        """Return the host that ``--host`` or a listener has set for all classes, if any."""
        return self._environment.host if self._environment.host != self._initial_host else self._given_host

    def _keeps_host(self, user_class: type) -> bool:
        return user_class.__name__ in self._other_services and not self._common_host()

    def set_targets(self, targets: Targets) -> None:
        """Point each user at its current node, unless the locustfile has changed the address."""
        self._targets = targets
        self._meter.set_nodes(targets)
        self._route_builtin_users()
        for greenlet, (number, user, old_host) in self._placed.items():
            if user.host != old_host:
                continue
            new_host = self._host_of(type(user), number)
            if new_host == old_host:
                continue
            user.host = new_host
            self._placed[greenlet] = _PlacedUser(number, user, new_host)
            for session in _sessions_of(user):
                _move_session(session, old_host, new_host)

    def _route_builtin_users(self) -> None:
        """Pass the targets on to the user classes of `confman_tui.load.users`, which a locustfile may import.

        Those don't read ``host`` for each request, but take their nodes from a shared context, which exists only once
        an ``init`` listener has made it. A context whose host is not exactly a node's address is left alone.
        """
        shared = context_of(self._environment)
        if shared is not None and any(node in self._targets.nodes for node in shared.board.current.nodes):
            shared.board.replace(self._targets)

    def _host_of(self, user_class: Any, number: int) -> str:
        """Return the host that the user with this number should have now."""
        original = self._common_host() or self._original_hosts.get(user_class)
        if self._keeps_host(user_class):
            return str(original)
        node = self._route(self._targets, number) or self._targets.for_leader(number) or ""
        if not isinstance(original, str):
            original = ""
        return on_node(original, node, is_url=issubclass(user_class, _HTTP_USERS))

    def _spawn_users(self, user_classes_spawn_count: dict[str, int], wait: bool = False) -> list[Any]:
        """Do what `Runner.spawn_users` does, but set each user's host before its ``__init__`` reads it."""
        runner = self._environment.runner
        runner.update_state(STATE_SPAWNING)
        self._route_builtin_users()
        users = []
        for class_name, user_count in user_classes_spawn_count.items():
            for _ in range(user_count):
                user_class = runner.user_classes_by_name[class_name]
                users.append(self._start_user(user_class, next(self._numbers)))
        if wait:
            runner.user_greenlets.join()
        return users

    def _start_user(self, user_class: Any, number: int) -> Any:
        self._prepare_class(user_class)
        host = self._host_of(user_class, number)
        user_class.host = host
        user = user_class(self._environment)
        user.host = user.host  # copies the class attribute to the instance
        for session in _sessions_of(user):
            self._prepare_session(session, user_class, number)
        greenlet = user.start(self._environment.runner.user_greenlets)
        self._placed[greenlet] = _PlacedUser(number, user, host)
        self._meter.add_user(greenlet, number)
        greenlet.rawlink(self._forget_user)
        return user

    def _forget_user(self, greenlet: Any) -> None:
        del self._placed[greenlet]
        self._meter.forget_user(greenlet)

    def _tls_of(self, user_class: type) -> TlsOptions:
        """Return the cluster's TLS options only to its own users: another service must not get its certificate."""
        return DEFAULT_TLS_OPTIONS if self._keeps_host(user_class) else self._job.plan.tls

    def _prepare_class(self, user_class: Any) -> None:
        """Give a `FastHttpUser` class our TLS options, and have a `PytestUser`'s sessions prepared once they exist."""
        tls = self._tls_of(user_class)
        if tls != DEFAULT_TLS_OPTIONS and issubclass(user_class, FastHttpUser) and not user_class.ssl_context_factory:
            context = make_context(tls)
            user_class.ssl_context_factory = staticmethod(lambda *_, **__: context)
            user_class.insecure = tls.insecure
        if issubclass(user_class, PytestUser):
            locust_hacks.watch_fixtures(user_class, self._prepare_fixtures)

    def _prepare_fixtures(self, user: Any) -> None:
        for session in _sessions_of(user):
            self._prepare_session(session, type(user), self._meter.user_numbers[user.greenlet])

    def _prepare_session(self, session: Any, user_class: type, number: int) -> None:
        """Let the meter see the session's requests start, and give an `HttpSession` our TLS options."""
        tls = self._tls_of(user_class)
        locust_hacks.replace_request(session, self._meter.track_in_flight(session, number))
        if tls != DEFAULT_TLS_OPTIONS and isinstance(session, HttpSession):
            session.verify = False if tls.insecure else (tls.ca_file or True)
            session.cert = (tls.cert_file, tls.key_file) if tls.key_file else tls.cert_file  # type: ignore[assignment]


def _sessions_of(user: Any) -> list[Any]:
    candidates = user.fixtures if isinstance(user, PytestUser) else [vars(user).get("client")]
    return [client for client in candidates if isinstance(client, _HTTP_SESSIONS)]


def _move_session(session: Any, old_host: str, new_host: str) -> None:
    """Point a session at the new host, unless the locustfile has pointed it elsewhere."""
    # A session's base URL has no credentials.
    old_url = without_credentials(old_host).rstrip("/")
    new_url = without_credentials(new_host).rstrip("/")
    if f"{session.base_url}/".startswith(f"{old_url}/"):
        session.base_url = new_url + session.base_url.removeprefix(old_url)
