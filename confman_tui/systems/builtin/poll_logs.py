"""Recognizes what Confman, etcd and Consul log about this program's polls and probes while they lack a leader.

A line is known to be about one of ours by its key, which only our monitoring uses. Vault has no pattern: its "forward
request error" names no request, so it may be about another client's.
"""

import re
from functools import lru_cache

from confman_tui.core.tiers import PROBE_NAMESPACE, REGISTER_NAMESPACE
from confman_tui.systems.signs import UNUSED_KEY

_NAMESPACES = (UNUSED_KEY[0], PROBE_NAMESPACE, REGISTER_NAMESPACE)
_OURS = f"(?:{'|'.join(_NAMESPACES)})"
_CONFMAN_WARNING = re.compile(
    rf"\[[^\]]* WRN\] [\w.]+: (?:Read barrier failed after \d+ms for GET /api/v1/namespaces/{_OURS}/config/"
    rf"|Inline write failed Raft replication for {_OURS}/"
    rf"|Set config {_OURS}/\S+ failed \(\d+ ms\): Replication failed$)"
)
_CONFMAN_LACKS_LEADER = re.compile(
    r"[\w.]+\.(?:QuorumUnreachable|MemberUnavailable|NotLeader|OperationCanceled|TaskCanceled)Exception: "
    r"| ---> System\.(?:Net\.[\w.]+|[\w.]*Canceled)Exception\b"
    r"| ---> System\.IO\.IOException: Unable to .* the transport connection"
)
_ETCD_WARNING = re.compile(
    # 3.4's text, and the JSON of later versions
    r'(?:W \| etcdserver: read-only range request |"prefix":"read-only range ","request":|"request content":)'
    rf'"key:\\"{_OURS}[/\\]'
)
_CONSUL_WARNING = re.compile(
    rf"agent\.http: Request error: method=\w+ url=\"?/v1/(?:catalog/node|kv)/{_OURS}[/?].* error=.*"
    r"(?:No cluster leader|rpc error getting client|leadership lost|not the leader|Not ready to serve|EOF)"
)


@lru_cache(maxsize=2**14)  # a full log is listed again each second
def reports_our_poll(line: str) -> bool:
    """Return whether a line reports that a request of our monitoring has failed or was slow."""
    return bool(_CONFMAN_WARNING.match(line) or _ETCD_WARNING.search(line) or _CONSUL_WARNING.search(line))


def only_tells_of_missing_leader(exception_line: str) -> bool:
    """Return whether an exception below such a line says no more than that the leader was not reached."""
    return _CONFMAN_LACKS_LEADER.match(exception_line) is not None
