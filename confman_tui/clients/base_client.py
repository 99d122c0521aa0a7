"""Sends any request of a system to a node, reads streams and listings, and turns failures into `ClusterError`."""

import ssl
from collections.abc import AsyncGenerator, Callable, Iterator, Mapping, Sequence
from contextlib import aclosing, asynccontextmanager, contextmanager
from typing import Any, Self

import httpx

from confman_tui.clients import bounds
from confman_tui.clients.errors import OversizedError, UnknownSystemError, UnreachableError
from confman_tui.clients.exchange import OpenResponse, RequestSender
from confman_tui.clients.http_failures import classify
from confman_tui.clients.node_names import short_names
from confman_tui.clients.poll_kind import PollKind
from confman_tui.clients.responses import NodeResponse, error_of, unknown_system_error
from confman_tui.clients.throttle import WhenThrottled
from confman_tui.core.errors import ClusterError
from confman_tui.core.text.untrusted import printable_line
from confman_tui.plugin import Response
from confman_tui.systems import CONFMANS_ACCESS, SYSTEMS
from confman_tui.systems.interface import Access, Account, HttpRequest, Listing, Meaning, System
from confman_tui.systems.plugins.adapter import PluginSystem


class BaseClient:
    """The connections, credentials and requests on which `ClusterClient` builds its operations."""

    def __init__(
        self,
        api_key: str,
        *,
        timeout_s: float = 5.0,
        connect_s: float = 1.0,
        concurrency: int = 16,
        nodes: Sequence[str] = (),
        tls: ssl.SSLContext | None = None,
        light: bool = False,
        access: Access = CONFMANS_ACCESS,
        when_throttled: WhenThrottled = WhenThrottled.WAIT,
    ) -> None:
        """Create a client. ``api_key``, which may be a token, never appears in an error or a repr. Large responses get
        more than ``timeout_s`` (`bounds.transfer_time_s`). ``connect_s`` is added to a request's limit, and is no limit
        of its own. ``concurrency`` limits the requests in flight to all nodes together. With ``tls`` None, no
        certificate is trusted. ``light`` selects `LightTransport`, which needs less CPU but reads only small
        responses."""
        self.concurrency = concurrency
        self.system = SYSTEMS[access.system]
        self._consistency = access.consistency
        self._sender = RequestSender(
            access,
            api_key,
            nodes,
            timeout_s=timeout_s,
            connect_s=connect_s,
            concurrency=concurrency,
            tls=tls,
            light=light,
            when_throttled=when_throttled,
        )
        self.logins = self._sender.logins
        self._short_names = short_names(nodes)

    @property
    def nodes(self) -> tuple[str, ...]:
        """The configured nodes. Redirects to others are not followed, because they would get the API key."""
        return self._sender.nodes

    @nodes.setter
    def nodes(self, nodes: Sequence[str]) -> None:
        self._sender.nodes = tuple(nodes)
        self._short_names = short_names(nodes)

    @property
    def account(self) -> Account | None:
        """The login account with its latest token. Other clients can reuse the token, so that no login is measured."""
        return self._sender.credentials.account

    def set_aliases(self, aliases: Mapping[str, str]) -> None:
        """Set the map from the nodes' other names to their configured URLs, for redirects."""
        self._sender.aliases = aliases

    async def aclose(self) -> None:
        await self._sender.aclose()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def invoke(
        self, node: str, request: HttpRequest, limit: int | None = None, *, bulk: bool = False
    ) -> NodeResponse:
        """Send any request and return the response, whatever its status. ``limit`` is the largest allowed response in
        bytes. A ``bulk`` request does not count towards the ``concurrency`` limit."""
        if limit is None:
            limit = bounds.value_response_limit(len(request.body or b""))
        with self._translate_transport_errors(node):
            return await self._sender.send(node, request, limit, bulk=bulk)

    async def send_once(
        self, node: str, request: HttpRequest, is_success: Callable[[NodeResponse], bool]
    ) -> NodeResponse:
        """Send any request without repeating it, and raise the response's error unless it ``is_success``."""
        policy = self._sender.new_policy(node)
        with self._translate_transport_errors(node):
            response = await self._sender.send(node, request, bounds.MAX_BUFFERED_BYTES, once=policy)
        if is_success(response):
            return response
        if response.outcome.meaning is Meaning.DONE:
            raise unknown_system_error(response, self.system)
        raise self._error_from_response(response)

    async def run_plugin_method[T](
        self,
        node: str,
        method: str,
        convert: Callable[[Any], T],
        *arguments: object,
        limit: int = bounds.MAX_HEALTH_BYTES,
        on_request: Callable[[HttpRequest], None] = lambda request: None,
    ) -> T:
        """Send the requests that a plug-in's method yields, and convert its result. A failed request raises."""
        assert isinstance(self.system, PluginSystem)
        steps = self.system.guard.steps(method, convert, *arguments)
        try:
            step = next(steps)
            while True:
                on_request(step.request)
                response = await self._request(node, step.request, missing_ok=True, limit=limit)
                step = steps.send(Response(response.status, response.body))
        except StopIteration as end:
            result: T = end.value
            return result

    async def stream_lines(
        self, node: str, request: HttpRequest, max_line_bytes: int = bounds.MAX_BUFFERED_BYTES
    ) -> AsyncGenerator[bytes]:
        """Send a request and yield the lines of its response as they arrive, as for a watch."""
        with self._translate_transport_errors(node):
            async with self._sender.stream_lines(node, request, max_line_bytes) as (opened, lines):
                if opened.response.status_code != 200:
                    raise self._error_from_response(await self._sender.read_error_response(opened))
                async for line in lines:
                    yield line

    async def _request(
        self, node: str, request: HttpRequest, *, missing_ok: bool = False, limit: int | None = None, bulk: bool = False
    ) -> NodeResponse:
        response = await self.invoke(node, request, limit, bulk=bulk)
        if response.outcome.meaning is Meaning.DONE or (missing_ok and response.outcome.meaning is Meaning.MISSING):
            return response
        raise await self._explained_error(response)

    async def _explained_error(self, response: NodeResponse) -> ClusterError:
        """Return the error for a failed request. A subclass may ask the node for the cause."""
        return self._error_from_response(response)

    @asynccontextmanager
    async def _stream(
        self, node: str, request: HttpRequest, max_bytes: int
    ) -> AsyncGenerator[tuple[OpenResponse, AsyncGenerator[bytes] | None]]:
        """Yield (response, iterator over its body's blocks or None if not found), holding one ``concurrency`` slot."""
        with self._translate_transport_errors(node):
            async with self._sender.stream(node, request, max_bytes) as (opened, blocks):
                if opened.response.status_code != 200:
                    response = await self._sender.read_error_response(opened)
                    if response.outcome.meaning is not Meaning.MISSING:
                        raise self._error_from_response(response)
                    yield opened, None
                else:
                    yield opened, blocks

    async def _stream_list[T](self, node: str, listing: Listing[T], max_bytes: int) -> AsyncGenerator[T]:
        first, any_item = b"", False
        while listing.request is not None:
            async with self._stream(node, listing.request, max_bytes) as (opened, blocks):
                if blocks is None:
                    return
                try:
                    with translate_parse_errors(opened.node, self.system):
                        async for block in blocks:
                            first = first or block[:1024]
                            for item in listing.feed(block):
                                any_item = True
                                yield item
                        for item in listing.end():
                            yield item
                except OversizedError:
                    raise
                except UnknownSystemError:
                    if any_item:
                        raise
                    outcome = self.system.outcome(200, first)
                    raise unknown_system_error(
                        NodeResponse(opened.node, 200, first, opened.redirected, outcome), self.system
                    ) from None

    async def _collect_list[T](self, node: str, listing: Listing[T], max_items: int | None = None) -> list[T]:
        made: list[T] = []
        async with aclosing(self._stream_list(node, listing, bounds.MAX_BUFFERED_BYTES)) as items:
            async for item in items:
                if len(made) >= bounds.MAX_BUFFERED_ITEMS:
                    raise OversizedError(
                        f"{node} lists more than {bounds.MAX_BUFFERED_ITEMS:,} items, which is the limit"
                    )
                made.append(item)
                if len(made) == max_items:
                    break
        return made

    def _short_name(self, node: str) -> str:
        return self._short_names.get(node, node)

    def _error_from_response(self, response: NodeResponse) -> ClusterError:
        return error_of(response, self._short_name(response.node), self.system)

    @contextmanager
    def _translate_transport_errors(self, node: str) -> Iterator[None]:
        try:
            yield
        except (httpx.HTTPError, TimeoutError) as error:
            kind, detail = classify(error)
            if kind is PollKind.UNKNOWN_SYSTEM:
                title = self.system.facts.title
                raise UnknownSystemError(f"{node} answers with something that is not {title}'s: {detail}") from None
            raise UnreachableError(f"{self._short_name(node)} can't be reached: {detail}", kind) from None


@contextmanager
def translate_parse_errors(node: str, system: System) -> Iterator[None]:
    try:
        yield
    except (KeyError, TypeError, ValueError, AttributeError, OverflowError) as error:
        text = printable_line(str(error), 60)
        raise UnknownSystemError(
            f"{node} answers 200 with something that is not {system.facts.title}'s: {text}"
        ) from None
