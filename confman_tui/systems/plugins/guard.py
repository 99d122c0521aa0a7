"""The only place that calls a plug-in's methods, so that its mistakes are not blamed on the store or this program."""

import json
import sys
import traceback
from collections.abc import Callable, Generator, Mapping, Sequence
from pathlib import Path
from typing import Any, Final, NamedTuple
from urllib.parse import quote

from confman_tui import plugin as public
from confman_tui.core.errors import EXIT_USAGE, ClusterError
from confman_tui.systems.interface import JSON_HEADERS, HttpRequest, message_line

NO_HEADERS: Final[dict[str, str]] = {}
_METHODS_WITH_SECRETS: Final = ("headers", "login")
_LATER_METHODS: Final = ("follower_contacts", "has_expired", "get_own_copy")


class PluginCallError(ClusterError):
    """A plug-in's method raised an exception, or returned something unusable. The message names its file and line."""

    exit_code = EXIT_USAGE

    def __init__(self, text: str, *, intended: bool = False) -> None:
        super().__init__(text)
        self.intended = intended
        """Whether the plug-in raised `PluginError`, whose sentence is then the whole message."""


class Step(NamedTuple):
    """A request that a plug-in's method has yielded."""

    request: HttpRequest
    cached: bool


class PluginGuard:
    """Calls a plug-in's methods by name. Whatever goes wrong in them, or with their results, raises PluginCallError."""

    def __init__(self, plugin: public.Plugin) -> None:
        self._plugin = plugin

    def call[T](self, method: str, convert: Callable[[Any], T], *arguments: object) -> T:
        """Call a method that yields nothing, and return its result as checked by ``convert``."""
        try:
            return convert(getattr(self._plugin, method)(*arguments))
        except (Exception, SystemExit) as error:
            raise self._error(method, error, arguments) from None

    def supports(self, method: str) -> bool:
        # A plug-in's own `supports` may not know the methods that were added after it was written.
        if method in _LATER_METHODS and not public.Plugin.supports(self._plugin, method):
            return False
        return self.call("supports", bool, method)

    def request(self, method: str, *arguments: object) -> HttpRequest:
        """Call a method that returns a request."""
        return self.call(method, request_of, *arguments)

    def steps[T](
        self, method: str, convert: Callable[[Any], T], *arguments: object
    ) -> Generator[Step, public.Response, T]:
        """Run a method that yields requests, and return its result as checked by ``convert``. Errors of ``convert``
        that are about the cluster (ClusterError) pass unchanged."""
        try:
            steps = getattr(self._plugin, method)(*arguments)
            try:
                request = next(steps)
                while True:
                    request = steps.send((yield Step(request_of(request), request.cached)))
            except StopIteration as end:
                return convert(end.value)
        except ClusterError:
            raise
        except (Exception, SystemExit) as error:
            raise self._error(method, error, arguments) from None

    def first_request(self, method: str, *arguments: object) -> HttpRequest:
        """Return the first request that a method yields."""
        return self.call(method, _first_request, *arguments)

    def parse[T](self, method: str, body: bytes, convert: Callable[[Any], T], *arguments: object) -> T:
        """Run a method that yields exactly one request, given the body of its successful response."""

        def finish(steps: public.Steps[object]) -> T:
            next(steps)
            try:
                steps.send(public.Response(200, body))
            except StopIteration as end:
                return convert(end.value)
            raise TypeError("it yields more than one request")

        return self.call(method, finish, *arguments)

    def _error(self, method: str, error: BaseException, arguments: Sequence[object]) -> PluginCallError:
        text = str(error)
        for secret in filter(None, arguments if method in _METHODS_WITH_SECRETS else ()):
            text = text.replace(str(secret), "***")
        if isinstance(error, public.PluginError):
            return PluginCallError(message_line(text, 200), intended=True)
        file, number = _innermost_place(error) or self._definition_of(method)
        # The place comes first, because tables cut long texts.
        return PluginCallError(
            f"{Path(file).name}, line {number}, in {method}: {type(error).__name__}: {message_line(text, 120)}"
        )

    def _definition_of(self, method: str) -> tuple[str, int]:
        code = getattr(getattr(self._plugin, method, None), "__code__", None)
        return (code.co_filename, code.co_firstlineno) if code else (type(self._plugin).__name__, 0)


def _first_request(steps: public.Steps[object]) -> HttpRequest:
    return request_of(next(steps, None))


def _innermost_place(error: BaseException) -> tuple[str, int] | None:
    """Return the file and line at which the exception left the plug-in's code; None if it was raised outside."""
    place = None
    for frame, number in traceback.walk_tb(error.__traceback__):
        in_method = isinstance(frame.f_locals.get("self"), public.Plugin) and frame.f_globals is not vars(public)
        package = frame.f_globals.get("__name__", "").partition(".")[0]
        in_library = place is not None and frame.f_code.co_filename != place[0]
        if in_method or not (in_library or package in ("confman_tui", *sys.stdlib_module_names)):
            place = frame.f_code.co_filename, number
    return place


def failure_text(error: BaseException) -> str:
    """Describe an exception from loading a plug-in in one line, with the innermost place in the plug-in's own code."""
    if isinstance(error, public.PluginError | PluginCallError):
        return message_line(str(error), 200)
    place = _innermost_place(error)
    return f"{type(error).__name__}: {message_line(str(error), 120)}" + (
        f" ({place[0]}, line {place[1]})" if place else ""
    )


def request_of(request: object) -> HttpRequest:
    """Convert a plug-in's request to the internal form. Raise TypeError if it is not a valid request."""
    if not isinstance(request, public.Request):
        raise TypeError(f"expected a Request, got {type(request).__name__}")
    if not request.path.startswith("/"):
        raise TypeError(f"expected a Request whose path begins with /, got {request.path!r}")
    body, headers = request.body, request.headers or NO_HEADERS  # shared objects are encoded only once
    if request.json is not None:
        body, headers = json.dumps(request.json), {**JSON_HEADERS, **headers} if headers else JSON_HEADERS
    if not isinstance(body, str | bytes | None):
        raise TypeError(f"a Request's body must be text or bytes, not {type(body).__name__}; use json= for data")
    if request.headers:
        checked_headers(headers)
    path = quote(request.path, safe="/?&=%:@!$'()*+,;")
    return HttpRequest(request.method.upper(), path, body.encode() if isinstance(body, str) else body, headers)


def checked_headers(headers: Mapping[str, str]) -> Mapping[str, str]:
    """Return the headers unchanged. Raise TypeError, without showing a value, if they can't be sent."""
    for name, value in headers.items():
        if not (isinstance(name, str) and isinstance(value, str) and value.isascii() and value.isprintable()):
            raise TypeError(f"the header {name!r} must be one line of ASCII text")
    return headers
