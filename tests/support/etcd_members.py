"""Real etcd clusters on free loopback ports whose membership a test can change."""

import signal
import subprocess
from contextlib import contextmanager
from pathlib import Path

import httpx

from tests.support.needed_programs import need
from tests.support.server_folder import server_folder
from tests.support.server_ports import server_port
from tests.support.waiting import wait_for

STEADY_MS = (3000, 6000)
"""Election timeouts with which a leader outlasts a busy machine, for tests that are not about elections. They suit
drills too: a round counts only if its uncertainty is a small share of its downtime."""


class EtcdMember:
    process: subprocess.Popen[bytes]

    def __init__(self, name, folder, steady):
        self.name, self.folder, self._steady = name, folder, steady
        self.url, self.peer_url = (f"http://127.0.0.1:{server_port()}" for _ in range(2))

    def start(self, members, state="new", *flags):
        options = {
            "name": self.name,
            "data-dir": self.folder / self.name,
            "listen-client-urls": self.url,
            "advertise-client-urls": self.url,
            "listen-peer-urls": self.peer_url,
            "initial-advertise-peer-urls": self.peer_url,
            "initial-cluster": ",".join(f"{member.name}={member.peer_url}" for member in members),
            "initial-cluster-state": state,
            "strict-reconfig-check": "false",  # or each change waits until all have been connected for 5 s
        }
        if self._steady:
            options["election-timeout"] = STEADY_MS[0]
        with (self.folder / f"{self.name}.log").open("a") as log:
            command = ["etcd", *(f"--{name}={value}" for name, value in options.items()), *flags]
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self):
        if hasattr(self, "process"):
            self.process.kill()
            self.process.wait()


class EtcdMembers:
    """Members n1, n2, …"""

    def __init__(self, folder, http, count, steady):
        self._folder, self._http, self._steady = folder, http, steady
        self.members = [EtcdMember(f"n{number + 1}", folder, steady) for number in range(count)]
        self.created = list(self.members)

    @property
    def urls(self):
        return [member.url for member in self.members]

    def call(self, member, path, **body):
        """Repeat a request until it succeeds."""

        def attempt():
            try:
                return [self._http.post(f"{member.url}/v3/{path}", json=body).raise_for_status().json()]
            except httpx.HTTPError:
                return None

        return wait_for(attempt, lambda: f"{path}: {(self._folder / f'{member.name}.log').read_text()[-600:]}")[0]

    def metrics_of(self, member):
        return self._http.get(f"{member.url}/metrics").text

    def id_of(self, member):
        return self.call(member, "maintenance/status")["header"]["member_id"]

    def leader(self):
        def leads(member):
            status = self.call(member, "maintenance/status")
            return status.get("leader") == status["header"]["member_id"]

        return wait_for(lambda: next(filter(leads, self.members), None), "a leader")

    def followers(self):
        leader = self.leader()
        return [member for member in self.members if member is not leader]

    def move_leader(self, member):
        self.call(self.leader(), "maintenance/transfer-leadership", targetID=self.id_of(member))

    def add_learner(self, url=None):
        member = EtcdMember(f"n{len(self.created) + 1}", self._folder, self._steady)
        member.url = url or member.url
        self.created.append(member)
        self.call(self.leader(), "cluster/member/add", peerURLs=[member.peer_url], isLearner=True)
        # The new member checks the list of whichever member it reaches first.
        wait_for(lambda: all(member.peer_url in str(self.call(one, "cluster/member/list")) for one in self.members))
        self.members.append(member)
        member.start(self.members, "existing")
        self.id_of(member)
        return member

    def promote(self, member):
        self.call(self.leader(), "cluster/member/promote", ID=self.id_of(member))

    def remove(self, member):
        other = next(one for one in self.members if one is not member)
        self.call(other, "cluster/member/remove", ID=self.id_of(member))
        self.members.remove(member)

    def force_new_cluster(self, member):
        """Restart a member as a cluster of its own. That cuts its log short, and a heartbeat of its old leader before
        it has dropped its peers would make it panic, so the others are paused until it serves."""
        member.kill()
        member.peer_url = f"http://127.0.0.1:{server_port()}"
        others = [one.process for one in self.members if one is not member]
        for other in others:
            other.send_signal(signal.SIGSTOP)
        member.start([member], "new", "--force-new-cluster")
        self.call(member, "kv/range", key="AA==")
        for other in others:
            other.send_signal(signal.SIGCONT)

    def key_count(self):
        return int(self.call(self.leader(), "kv/range", key="AA==", range_end="AA==", count_only=True).get("count", 0))

    def revision(self):
        """1 until the first write."""
        return int(self.call(self.leader(), "kv/range", key="AA==")["header"]["revision"])


@contextmanager
def etcd_members(count=3, own_addresses=False, steady=False):
    """A cluster with a leader. ``own_addresses``: member N serves clients on 127.0.0.N. ``steady``: see
    `STEADY_MS`."""
    need("etcd")
    with server_folder("etcd-") as folder, httpx.Client(timeout=10, trust_env=False) as http:
        cluster = EtcdMembers(Path(folder), http, count, steady)
        for number, member in enumerate(cluster.members if own_addresses else (), 1):
            member.url = member.url.replace("127.0.0.1", f"127.0.0.{number}")
        try:
            for member in cluster.members:
                member.start(cluster.members)
            for member in cluster.members:
                cluster.call(member, "kv/range", key="AA==")
            yield cluster
        finally:
            for member in cluster.created:
                member.kill()
