"""Tells reads from writes among requests that this program did not build, such as a locustfile's."""

import re
from collections.abc import Callable

from confman_tui.systems.interface import HttpRequest, System

READ_TYPES = frozenset(("GET", "HEAD", "OPTIONS", "LIST", "READ"))
"""The HTTP methods, and types of other clients' requests, that are reads on every system."""
WRITE_TYPES = frozenset(("POST", "PUT", "PATCH", "DELETE", "WRITE"))
"""The types that are writes, unless the system says otherwise."""
_MARKER = "anykey"
_ETCD_READ = re.compile(
    r"/v3\w*/(kv/range|watch|(kv/)?lease/(timetolive|leases)|maintenance/(status|hash|hashkv|snapshot)"
    r"|cluster/member/list|auth/(status|(user|role)/(get|list))|election/(leader|observe))(\?.*)?"
    r"|/?etcdserverpb\.\w+/(Range|Watch|LeaseTimeToLive|LeaseLeases|Status|Hash|HashKV|Snapshot|MemberList)"
)
"""A path of the JSON gateway such as ``/v3/kv/range``, or a gRPC method such as ``/etcdserverpb.KV/Range``."""
_ETCD_TRANSACTION = re.compile(r"/v3\w*/kv/txn(\?.*)?")
_ETCD_WRITE_IN_TRANSACTION = re.compile(rb'"request_?(put|delete_?range)"', re.IGNORECASE)
_CONSUL_VERB = re.compile(rb'"verb"\s*:\s*"([^"]*)"', re.IGNORECASE)
_VAULT_READ = re.compile(r"/v1/(.*/)?(auth/token/lookup(-\w+)?|sys/capabilities(-\w+)?|sys/(leases|wrapping)/lookup)")
"""Requests that only look something up, such as ``/v1/auth/token/lookup-accessor``."""

IsRead = Callable[[HttpRequest], bool]


def _is_etcd_read(request: HttpRequest) -> bool:
    """etcd's gateway takes every request as a POST. The path of a gRPC call is its method's name."""
    if _ETCD_TRANSACTION.fullmatch(request.path):
        return bool(request.body) and not _ETCD_WRITE_IN_TRANSACTION.search(request.body or b"")
    return bool(_ETCD_READ.fullmatch(request.path))


def _is_consul_read(request: HttpRequest) -> bool:
    verbs = _CONSUL_VERB.findall(request.body or b"") if request.path.partition("?")[0] == "/v1/txn" else []
    return bool(verbs) and all(verb.startswith((b"get", b"check-")) for verb in verbs)


def _is_vault_read(request: HttpRequest) -> bool:
    return bool(_VAULT_READ.fullmatch(request.path))


_BUILT_IN_TESTS: dict[str, IsRead] = {
    "confman": lambda request: False,
    "etcd": _is_etcd_read,
    "consul": _is_consul_read,
    "vault": _is_vault_read,
}


def read_test_of(system: System) -> IsRead:
    """Return a function that recognizes the system's reads among requests whose method is not in `READ_TYPES`. For a
    plug-in, those are the requests that look like its ``get`` and unlike its ``put``."""
    if system.facts.name in _BUILT_IN_TESTS:
        return _BUILT_IN_TESTS[system.facts.name]
    read, writer = system.read(_MARKER, _MARKER).request, system.writer(_MARKER, _MARKER)
    write_path, write_body, _ = writer("", b"")
    path, body = read.path.partition(_MARKER)[0], _without_spaces(read.body).partition(_MARKER.encode())[0]
    if not (writer.method == read.method and write_path.startswith(path)):
        return lambda request: request.method == read.method and request.path.startswith(path)
    if _without_spaces(write_body).startswith(body):
        return lambda request: False
    return lambda request: (
        request.method == read.method
        and request.path.startswith(path)
        and _without_spaces(request.body).startswith(body)
    )


def _without_spaces(body: bytes | None) -> bytes:
    return re.sub(rb"\s", b"", (body or b"")[:1024])
