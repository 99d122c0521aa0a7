"""Locustfiles with a fixed number of requests, each with one habit of Locust's users, and what Locust makes of it."""

from dataclasses import dataclass, field

HEAD = """
import os, time
import gevent
from locust import *
from locust.exception import StopUser

ABSENT = "/api/v1/namespaces/shop/config/absent"
finished = []

def finish(user):
    \"""Let this user idle, and quit once all users do.\"""
    finished.append(user)
    if len(finished) == user.environment.parsed_options.num_users:
        gevent.spawn(user.environment.runner.quit)
    time.sleep(600)

class Once(HttpUser):
    abstract = True
    def get(self, name, path="/health", times=1):
        for _ in range(times):
            self.client.get(path, name=name)
"""
TAGGED = """
    class Client(Once):
        @task
        class Steps(SequentialTaskSet):
            @tag("safe")
            @task
            def read(self): self.user.get("read")
            @tag("destructive")
            @task
            def wipe(self): self.user.get("wipe")
            @tag("safe")
            @task
            def end(self): finish(self.user)
"""
CLASSES = """
    class Reader(Once):
        @task
        def work(self): self.get(type(self).__name__); finish(self)
    class Writer(Reader): pass
"""
FAILING = """
    class Client(Once):
        @task
        def work(self): self.get("good", times=9); self.get("bad", ABSENT); finish(self)
"""


@dataclass(frozen=True)
class Habit:
    source: str
    requests: dict[str, tuple[int, int]]
    """The expected (requests, failures) by type and name."""
    exit_code: int = 0
    arguments: tuple[str, ...] = ()
    variables: dict[str, str] = field(default_factory=dict)
    files: dict[str, str] = field(default_factory=dict)
    users: int = 1
    sets_host: bool = False
    """Whether stock Locust runs without ``--host``. The variable NODE has the node's URL."""


HABITS = {
    "tags in locust.conf": Habit(TAGGED, {"GET read": (1, 0)}, files={"locust.conf": "exclude-tags = destructive\n"}),
    "classes and stop timeout after --": Habit(
        CLASSES
        + """
    class Slow(Once):
        @task
        def work(self):
            gevent.spawn(self.environment.runner.quit)
            time.sleep(0.3)
            self.get("after the stop")
        """,
        {"GET after the stop": (1, 0)},
        arguments=("--stop-timeout", "60", "Slow"),
    ),
    "reads and changes sys.argv": Habit(
        """
        import argparse, sys
        sys.argv.remove("--not-for-locust")
        mine = argparse.ArgumentParser()
        mine.add_argument("-H", "--host")
        mine.add_argument("-u", "--users")
        mine.add_argument("--headless", action="store_true")
        given = mine.parse_known_args()[0]
        class Client(Once):
            @task
            def work(self):
                self.get(f"{given.host == os.environ['NODE']} {given.users} {given.headless}")
                finish(self)
        """,
        {"GET True 1 True": (1, 0)},
        arguments=("--not-for-locust",),
    ),
    "custom arguments from each source": Habit(
        """
        @events.init_command_line_parser.add_listener
        def options(parser):
            for name in ("a", "b", "c", "unused"):
                parser.add_argument(f"--from-{name}", default="default", env_var=f"LOCUST_FROM_{name.upper()}")
        class Client(Once):
            @task
            def work(self):
                given = self.environment.parsed_options
                self.get(" ".join((given.from_a, given.from_b, given.from_c, given.from_unused)))
                finish(self)
        """,
        {"GET toml variable flag default": (1, 0)},
        arguments=("--from-c", "flag"),
        variables={"LOCUST_FROM_B": "variable"},
        files={"pyproject.toml": '[tool.locust]\nfrom-a = "toml"\nfrom-b = "toml"\n'},
    ),
    "responses marked as failed": Habit(
        """
        class Client(Once):
            @task
            def work(self):
                self.get("login")
                for _ in range(5):
                    with self.client.get("/health", name="look", catch_response=True) as response:
                        response.failure("wrong value")
                with self.client.get(ABSENT, name="absent", catch_response=True) as response:
                    response.success()
                self.environment.runner.quit()
        """,
        {"GET login": (1, 0), "GET look": (5, 5), "GET absent": (1, 0)},
        exit_code=1,
    ),
    "a listener that reads the statistics": Habit(
        """
        class Client(Once):
            @task
            def work(self):
                for number in range(60):
                    self.get(f"part {number}")
                finish(self)
        @events.quitting.add_listener
        def judge(environment, **_):
            environment.process_exit_code = environment.stats.get("part 59", "GET").num_requests
        """,
        {f"GET part {number}": (1, 0) for number in range(60)},
        exit_code=1,
    ),
    "a listener that accepts failures": Habit(
        FAILING
        + """
    @events.quitting.add_listener
    def judge(environment, **_):
        environment.process_exit_code = int(environment.stats.total.fail_ratio > 0.2)
        """,
        {"GET good": (9, 0), "GET bad": (1, 1)},
    ),
    "requests in on_stop and listeners": Habit(
        """
        from locust.clients import HttpSession
        class Client(Once):
            @task
            def work(self): self.get("look"); finish(self)
            def on_stop(self): time.sleep(1.5); self.get("final check", ABSENT)
        def listener(name):
            session = lambda host: HttpSession(host, events.request, None)
            return lambda environment, **_: session(environment.host).get("/health", name=name)
        for event in ("init", "test_start", "test_stop", "quitting"):
            getattr(events, event).add_listener(listener(event))
        """,
        {
            "GET final check": (1, 1),
            **{f"GET {name}": (1, 0) for name in ("look", "test_start", "test_stop", "quitting")},
        },
        exit_code=1,
    ),
    "tokens in the environment": Habit(
        """
        TOKENS = [os.environ[name] for name in ("VAULT_TOKEN", "CONSUL_HTTP_TOKEN", "ETCDCTL_PASSWORD")]
        class Client(Once):
            @task
            def work(self): self.get(f"{len(''.join(TOKENS))} characters"); finish(self)
        """,
        {"GET 24 characters": (1, 0)},
        variables={"VAULT_TOKEN": "secret-1", "CONSUL_HTTP_TOKEN": "secret-2", "ETCDCTL_PASSWORD": "secret-3"},
    ),
    "a load shape": Habit(
        """
        class Client(Once):
            def on_start(self): self.get("start"); finished.append(self)
            def on_stop(self): self.get("stop")
            @task
            def work(self): time.sleep(600)
        class Steps(LoadTestShape):
            def tick(self): return {0: (1, 100), 1: (3, 100), 2: (3, 100)}.get(len(finished))
        """,
        {"GET start": (3, 0), "GET stop": (3, 0)},
    ),
    "pytest style": Habit(
        """
        def test_health(session):
            for _ in range(3):
                session.get("/health").raise_for_status()
            finish(session.user)
        """,
        {"GET /health": (3, 0)},
    ),
    "a base path in the host": Habit(
        """
        class Plain(HttpUser):
            host = os.environ["NODE"] + "/health"
            @task
            def work(self): self.client.get("/ready"); finish(self)
        class Fast(FastHttpUser):
            host = os.environ["NODE"] + "/health/"
            @task
            def work(self): self.client.get("ready"); finish(self)
        """,
        {"GET /health/ready": (1, 0), "GET ready": (1, 0)},
        users=2,
        sets_host=True,
    ),
    "requests without URL or response time": Habit(
        """
        class Client(User):
            @task
            def work(self):
                for took, error in ((80, None), (None, None), (None, None), (None, OSError("lost"))):
                    events.request.fire(
                        request_type="READ", name="send", response_time=took, response_length=0, exception=error
                    )
                finish(self)
        """,
        {"READ send": (4, 1)},
        exit_code=1,
    ),
    "classes in a variable": Habit(
        CLASSES, {"GET Writer": (2, 0)}, variables={"LOCUST_USER_CLASSES": "Writer"}, users=2
    ),
    "configured users": Habit(
        CLASSES,
        {"GET Reader": (3, 0), "GET Writer": (1, 0)},
        arguments=("--config-users", '{"user_class_name": "Writer", "fixed_count": 1}'),
        users=4,
    ),
    "exit code on error": Habit(
        FAILING, {"GET good": (9, 0), "GET bad": (1, 1)}, arguments=("--exit-code-on-error", "0")
    ),
    "a base path in locust.conf": Habit(
        """
        class Client(Once):
            @task
            def work(self): self.get("look", "/ready"); finish(self)
        """,
        {"GET look": (1, 0)},
        files={"locust.conf": "host = $NODE/health\nusers = 7\nrun-time = 1h\n"},
        sets_host=True,
    ),
    "statistics reset after spawning": Habit(
        FAILING.replace('self.get("bad", ABSENT); ', "")
        + """
    @events.test_start.add_listener
    def prepare(**_):
        events.request.fire(request_type="PUT", name="setup", response_time=1, response_length=0, exception="no")
        """,
        {"GET good": (9, 0)},
        arguments=("--reset-stats",),
    ),
}
MORE_HABITS = {
    "tags in a variable": Habit(TAGGED, {"GET read": (1, 0)}, variables={"LOCUST_TAGS": "safe"}),
    "tags after --": Habit(TAGGED, {"GET read": (1, 0)}, arguments=("-E", "destructive")),
    "tags in another file": Habit(
        TAGGED, {"GET read": (1, 0)}, arguments=("--config", "ci.conf"), files={"ci.conf": "tags = [safe]\n"}
    ),
    "tags in the home folder": Habit(TAGGED, {"GET read": (1, 0)}, files={".locust.conf": "tags = safe\n"}),
    "an exception in a task": Habit(
        """
        class Client(Once):
            @task
            def work(self):
                if hasattr(self, "raised"):
                    finish(self)
                self.get("look")
                self.raised = 1
                raise ValueError
        """,
        {"GET look": (1, 0)},
        exit_code=1,
    ),
}
"""Further variants of habits that other tests have."""
