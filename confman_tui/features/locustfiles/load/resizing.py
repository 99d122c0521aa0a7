"""Changes the number of a locustfile's users during its run, without cutting off a request."""

from math import inf
from typing import Any

import gevent
from gevent.lock import Semaphore
from gevent.pool import Group
from locust.exception import StopUser
from locust.runners import STATE_CLEANUP, STATE_INIT, STATE_RUNNING, STATE_SPAWNING, WorkerRunner

from confman_tui.core.clock import now
from confman_tui.load.base_run import wait_until
from confman_tui.load.locust_support import locust_hacks
from confman_tui.settings.values import MAX_USERS

TASK_TIMEOUT_S = 1.0
"""How long a removed user may go on with its task, unless Locust's ``--stop-timeout`` is set."""


class UserResizer:
    """Lets Locust choose the classes and workers of added and removed users, as its web UI does. But Locust would kill
    a removed user in the middle of a request, which is then never counted. Here the user finishes its task or, if that
    takes too long, its next request. Meanwhile it is outside the runner's group, so that it is not removed twice.

    Create this at the first change: until then, the run is Locust's own."""

    def __init__(self, environment: Any, user_numbers: dict[Any, int]) -> None:
        """``user_numbers`` has each living user's number by its greenlet."""
        self._environment = environment
        self._runner = environment.runner
        self._user_numbers = user_numbers
        self._wanted = 0
        self._dispatching = Semaphore()
        self._leaving = Group()
        self._task_deadlines: dict[Any, float] = {}
        self._stop_as_locust_does = self._runner.stop_users
        locust_hacks.replace_stop_users(self._runner, self._stop_users)
        environment.reset_stats = False  # it applies whenever users have been spawned
        environment.events.request.add_listener(self._end_overdue_task)

    def set_users(self, users: int) -> None:
        self._wanted = users
        if not isinstance(self._runner, WorkerRunner):
            gevent.spawn(self._dispatch)

    def _dispatch(self) -> None:
        runner = self._runner
        with self._dispatching:
            wait_until(inf, lambda: runner.state not in (STATE_INIT, STATE_SPAWNING))
            if runner.state == STATE_RUNNING and runner.target_user_count != self._wanted:
                runner.start(self._wanted, spawn_rate=MAX_USERS)

    def _stop_users(self, counts_by_class: dict[str, int]) -> None:
        runner = self._runner
        if runner.state == STATE_CLEANUP:
            self._task_deadlines.clear()
            for greenlet in filter(None, self._leaving):
                runner.user_greenlets.add(greenlet)
            self._stop_as_locust_does(runner.user_classes_count)
            return
        newest_first = sorted(filter(None, runner.user_greenlets), key=self._user_numbers.__getitem__, reverse=True)
        for name, count in counts_by_class.items():
            of_class = [greenlet for greenlet in newest_first if type(greenlet.args[0]).__name__ == name]
            for greenlet in of_class[:count]:
                self._remove(greenlet)

    def _remove(self, greenlet: Any) -> None:
        user = greenlet.args[0]
        locust_hacks.before_on_stop(user, lambda: self._task_deadlines.pop(greenlet, None))
        self._runner.user_greenlets.discard(greenlet)
        self._leaving.add(greenlet)
        self._task_deadlines[greenlet] = now() + (self._environment.stop_timeout or TASK_TIMEOUT_S)
        gevent.get_hub().loop.run_callback(_end_between_tasks, user)

    def _end_overdue_task(self, **_: Any) -> None:
        """End a removed user after a request, which all other listeners have counted by now."""
        if self._task_deadlines and now() > self._task_deadlines.get(gevent.getcurrent(), inf):
            raise StopUser


def _end_between_tasks(user: Any) -> None:
    """End a waiting user now, and any other after its task. Runs in the hub, so the user can't wake up in between."""
    is_waiting = locust_hacks.is_waiting(user)
    locust_hacks.stop_after_task(user)
    if is_waiting:
        user.greenlet.throw(gevent.GreenletExit)
