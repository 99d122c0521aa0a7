"""A user's own Confman whose audit trail is on, which a test restarts as the user would."""

import json

from confman_tui.systems.builtin.confman_metrics import APPENDED, APPLIED, COMMITS, TO_FOLLOWER
from tests.support.simulation.restartable import RestartableCluster


class AuditedCluster(RestartableCluster):
    def __init__(self):
        super().__init__()
        self.is_audited = True
        self.events = []
        """(namespace, bytes of the old and the new value) of each audited write."""
        self.asked = []
        """The namespaces whose events were requested."""
        self.audit_response = None
        """If set, the (status, body) that these requests get."""
        self.stuck = set()
        """The numbers of the nodes that apply nothing."""
        self._applied = [5000] * 3

    async def _answer(self, node, method, path, body):
        if path == "/metrics":
            count = self._applied[self.nodes.index(node)]
            series = "".join(f"{name} {count}\n" for name in (APPENDED, COMMITS, APPLIED, TO_FOLLOWER))
            return 200, f"# TYPE target_info gauge\n{series}".encode(), None
        namespace, _, rest = path.removeprefix("/api/v1/namespaces/").partition("/")
        if rest == "audit?limit=1":
            self.asked.append(namespace)
            listed = [{"namespace": name} for name, _ in self.events if name == namespace]
            return *(self.audit_response or (200, listed[:1])), None
        old_value = node.entries.get((namespace, rest.removeprefix("config/")))
        response = await super()._answer(node, method, path, body)
        has_changed = method == "PUT" or (method == "DELETE" and (old_value is not None or not rest))
        if has_changed and response[0] in (200, 204):
            self._apply(namespace, len(old_value or "") + len(json.loads(body or "{}").get("value", "")))
        return response

    def _apply(self, namespace, value_bytes):
        if self.is_audited:
            self.events.append((namespace, value_bytes))
        for number in {0, 1, 2} - self.stuck:
            self._applied[number] += 1

    def start(self, *numbers):
        super().start(*numbers)
        for number in numbers or range(3):
            self._applied[number] = 2000

    def events_in(self, namespace):
        return sum(name == namespace for name, _ in self.events)
