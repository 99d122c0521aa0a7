"""Confman's HTTP interface on one node: its routes and their handlers, with redirects to the leader."""

from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import parse_qs

from starlette.routing import Route, Router
from starlette.types import Message, Receive, Scope, Send

from confman_tui.demo.raft.node import RaftNode
from confman_tui.demo.raft.values import WriteResult
from confman_tui.demo.server import body, dotnet, responses
from confman_tui.demo.server.resource import AsgiRequest, Resource
from confman_tui.demo.server.responses import AsgiResponse, StreamedList
from confman_tui.demo.storage.store import Store, StoredEntry, StoredNamespace
from confman_tui.systems.builtin.confman_metrics import PATH as METRICS_PATH

ENTRY_NOT_REPLICATED_TEXT = "Replication failed"
NAMESPACE_NOT_REPLICATED_TEXT = "The namespace change could not be replicated to the cluster"


class Api:
    """The node's HTTP application. `addresses` gives each node's base URL by its Raft name."""

    def __init__(self, raft: RaftNode, store: Store, addresses: Mapping[str, str]) -> None:
        self._raft = raft
        self._store = store
        self._addresses = addresses
        one = "/api/v1/namespaces/{ns}"
        self._router = Router(
            [
                Route(
                    one + "/config/{key}", Resource(GET=self._get_entry, PUT=self._put_entry, DELETE=self._delete_entry)
                ),
                Route("/health/ready", Resource(open_to_all=True, GET=self._ready)),
                Route(METRICS_PATH, Resource(open_to_all=True, GET=self._metrics, HEAD=self._metrics)),
                Route("/health", Resource(open_to_all=True, GET=self._health)),
                Route(one + "/config", Resource(GET=self._list_entries)),
                Route(one + "/audit", Resource(GET=self._get_audit_log)),
                Route(one, Resource(GET=self._get_namespace, PUT=self._put_namespace, DELETE=self._delete_namespace)),
                Route("/api/v1/namespaces", Resource(GET=self._list_namespaces)),
                Route("/api/v1/configs", Resource(open_to_all=True, GET=self._list_all_entries)),
            ],
            redirect_slashes=False,
            default=responses.empty_response(404),
        )

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Route an ASGI request, and add the headers that every response has: the request's correlation ID or a new one
        and, if the request names an origin, the CORS header."""
        if scope["type"] != "http":
            return
        path = dotnet.decoded_path(scope["raw_path"].decode("latin-1"))
        scope["path"] = path.rstrip("/") or "/"
        extra: list[tuple[bytes, bytes]] = []
        correlation = None
        for name, value in scope["headers"]:
            if name == b"x-correlation-id":
                correlation = value
            elif name == b"origin":
                extra.append((b"access-control-allow-origin", b"*"))
        extra.append((b"x-correlation-id", correlation or dotnet.correlation_id().encode()))

        async def send_with_headers(message: Message) -> None:
            if message["type"] == "http.response.start":
                message["headers"] = [*message["headers"], *extra]
            await send(message)

        preflight = responses.preflight(scope["headers"]) if scope["method"] == "OPTIONS" else None
        await (preflight or self._router)(scope, receive, send_with_headers)

    # -- health

    async def _health(self, request: AsgiRequest) -> AsgiResponse:
        return responses.json_response({"status": "healthy", "timestamp": dotnet.format_time(dotnet.now_ticks())})

    async def _ready(self, request: AsgiRequest) -> AsgiResponse:
        status = self._raft.status
        known = status.leader is not None
        cluster = {
            "role": "leader" if status.serving else "follower",
            "leaderKnown": known,
            "leader": self._addresses[status.leader] + "/" if status.leader is not None else None,
            "term": status.term,
        }
        data = {
            "status": "ready" if known else "not_ready",
            "timestamp": dotnet.format_time(dotnet.now_ticks()),
            "cluster": cluster,
        }
        return responses.json_response(data, 200 if known else 503)

    async def _metrics(self, request: AsgiRequest) -> AsgiResponse:
        return responses.metrics_response(self._raft.prometheus_text(self._addresses))

    # -- reads

    async def _list_namespaces(self, request: AsgiRequest) -> AsgiResponse:
        await self._raft.read_barrier()
        return responses.json_response(
            [_namespace_json(path, namespace) for path, namespace in self._store.namespaces()]
        )

    async def _get_namespace(self, request: AsgiRequest) -> AsgiResponse:
        await self._raft.read_barrier()
        path = request.path_params["ns"]
        namespace = self._store.namespace(path)
        return (
            _namespace_not_found(path)
            if namespace is None
            else responses.json_response(_namespace_json(path, namespace))
        )

    async def _list_entries(self, request: AsgiRequest) -> StreamedList:
        await self._raft.read_barrier()
        ns = request.path_params["ns"]
        # A list contains a blob's entry, but not its value.
        rows = self._store.entries_of(ns)
        return StreamedList(_entry_json(ns, key, entry, "" if entry.is_blob else entry.value) for key, entry in rows)

    async def _get_entry(self, request: AsgiRequest) -> AsgiResponse:
        await self._raft.read_barrier()
        ns, key = request.path_params["ns"], request.path_params["key"]
        entry = self._store.entry(ns, key)
        return (
            _entry_not_found(ns, key)
            if entry is None
            else responses.json_response(_entry_json(ns, key, entry, entry.value))
        )

    async def _list_all_entries(self, request: AsgiRequest) -> StreamedList:
        await self._raft.read_barrier()
        return StreamedList(_entry_json_with_blob_info(ns, key, entry) for ns, key, entry in self._store.entries())

    async def _get_audit_log(self, request: AsgiRequest) -> AsgiResponse:
        limit = parse_qs(request.query, keep_blank_values=True).get("limit", ["50"])[0]
        try:
            int(limit)
        except ValueError:
            return responses.validation_failed({"limit": [f"The value '{limit}' is not valid."]})
        return responses.json_response([])  # audit is off by default

    # -- writes

    async def _put_namespace(self, request: AsgiRequest) -> AsgiResponse:
        fields = await self._parse_body(request, body.NAMESPACE_SCHEMA)
        if isinstance(fields, AsgiResponse):
            return fields
        path, ticks = request.path_params["ns"], dotnet.now_ticks()
        made = StoredNamespace(fields["description"], fields["owner"] or request.user, dotnet.format_time(ticks))
        refused = await self._write(
            request,
            NAMESPACE_NOT_REPLICATED_TEXT,
            None,
            ("put_namespace", path, made.description, made.owner, dotnet.format_time_ms(ticks)),
        )
        return refused or responses.json_response(_namespace_json(path, made))

    async def _delete_namespace(self, request: AsgiRequest) -> AsgiResponse:
        path = request.path_params["ns"]
        refused = await self._write(
            request, NAMESPACE_NOT_REPLICATED_TEXT, lambda: _namespace_not_found(path), ("delete_namespace", path)
        )
        return refused or responses.no_content()

    async def _put_entry(self, request: AsgiRequest) -> AsgiResponse:
        fields = await self._parse_body(request, body.ENTRY_SCHEMA)
        if isinstance(fields, AsgiResponse):
            return fields
        ns, key, ticks = request.path_params["ns"], request.path_params["key"], dotnet.now_ticks()
        value, type_ = fields["value"] or "", fields["type"] or "string"
        # The response has version 0, as Confman's does: only a later read shows the real version.
        made = StoredEntry(value, type_, 0, dotnet.format_time(ticks), request.user)
        refused = await self._write(
            request,
            ENTRY_NOT_REPLICATED_TEXT,
            None,
            ("put_entry", ns, key, value, type_, dotnet.format_time_ms(ticks), request.user),
        )
        return refused or responses.json_response(_entry_json(ns, key, made, value))

    async def _delete_entry(self, request: AsgiRequest) -> AsgiResponse:
        ns, key = request.path_params["ns"], request.path_params["key"]
        refused = await self._write(
            request, ENTRY_NOT_REPLICATED_TEXT, lambda: _entry_not_found(ns, key), ("delete_entry", ns, key)
        )
        return refused or responses.no_content()

    async def _parse_body(self, request: AsgiRequest, schema: body.BodySchema) -> dict[str, str | None] | AsgiResponse:
        content_type = request.header(b"content-type")
        if content_type is None or not body.JSON_CONTENT_TYPE.match(content_type.decode("latin-1")):
            return responses.unsupported_media_type()
        data = await request.body()
        if data is None:
            return responses.empty_response(413)
        try:
            return body.parse_fields(data, schema)
        except body.InvalidBodyError as error:
            return responses.validation_failed(error.errors)

    async def _write(
        self,
        request: AsgiRequest,
        failure_detail: str,
        not_found_response: Callable[[], AsgiResponse] | None,
        command: tuple[Any, ...],
    ) -> AsgiResponse | None:
        """Replicate a store ``command``: (name, *arguments). Return None on success, else an error or redirect
        response. ``failure_detail`` is the 503's text; ``not_found_response`` builds the 404 of a delete."""
        status = self._raft.status
        if not status.serving:
            if status.leader is None:
                return responses.no_leader()
            address = dotnet.redirect_location(self._addresses[status.leader], request.path, request.query)
            return responses.empty_response(500) if address is None else responses.redirect(address)
        result = await self._raft.write(*command)
        if result is WriteResult.UNKNOWN:
            return responses.replication_failed(failure_detail)
        return not_found_response() if result is WriteResult.MISSING and not_found_response is not None else None


def _namespace_json(path: str, namespace: StoredNamespace) -> dict[str, Any]:
    return {
        "path": path,
        "description": namespace.description,
        "owner": namespace.owner,
        "createdAt": namespace.created_at,
    }


def _entry_json(ns: str, key: str, entry: StoredEntry, value: str) -> dict[str, Any]:
    return {
        "namespace": ns,
        "key": key,
        "value": value,
        "type": entry.type,
        "version": entry.version,
        "updatedAt": entry.updated_at,
        "updatedBy": entry.updated_by,
    }


def _entry_json_with_blob_info(ns: str, key: str, entry: StoredEntry) -> dict[str, Any]:
    """Return an entry's JSON with Confman's blob fields; a large value (blob) is replaced by its hash."""
    blob = entry.blob_id if entry.is_blob else None
    row = _entry_json(ns, key, entry, entry.value if blob is None else f"[blob:{blob}]")
    del row["namespace"]
    return {"ns": ns, **row, "isBlobBacked": blob is not None, "blobId": blob}


def _namespace_not_found(path: str) -> AsgiResponse:
    return responses.problem_details(404, "Namespace not found", f"No namespace found with path '{path}'")


def _entry_not_found(ns: str, key: str) -> AsgiResponse:
    detail = f"No configuration entry found with key '{key}' in namespace '{ns}'"
    return responses.problem_details(404, "Configuration not found", detail)
