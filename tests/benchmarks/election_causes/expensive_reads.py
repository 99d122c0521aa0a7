"""Work for one etcd member that costs its clients almost nothing: it sorts many keys, and returns the first."""

import base64
import json
import socket
from contextlib import ExitStack

from tests.benchmarks.election_causes.clusters import Cluster, Node

KEYS = 50_000
_KEYS_PER_TRANSACTION = 125
_READS_PER_CLIENT = 20


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def write_many_keys(cluster: Cluster) -> None:
    leader = cluster.leader()
    for first in range(0, KEYS, _KEYS_PER_TRANSACTION):
        keys = (_encoded(f"many/{number}") for number in range(first, first + _KEYS_PER_TRANSACTION))
        puts = [{"requestPut": {"key": key, "value": key}} for key in keys]
        cluster.insist(leader, "POST", "v3/kv/txn", {"success": puts})


class ExpensiveReads(ExitStack):
    """Each client sends all its reads at once, and is disconnected at the end of the context."""

    def __init__(self, node: Node) -> None:
        super().__init__()
        self._address = ("127.0.0.1", node.port)
        keys = {"key": _encoded("many/"), "range_end": _encoded("many0")}
        body = json.dumps({**keys, "sort_target": "VALUE", "sort_order": "DESCEND", "limit": 1, "serializable": True})
        self._request = f"POST /v3/kv/range HTTP/1.1\r\nHost: etcd\r\nContent-Length: {len(body)}\r\n\r\n{body}"

    def add_clients(self, count: int) -> None:
        for _ in range(count):
            client = self.enter_context(socket.create_connection(self._address))
            client.sendall(self._request.encode() * _READS_PER_CLIENT)
