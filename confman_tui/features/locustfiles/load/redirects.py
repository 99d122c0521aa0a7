"""Tells from the response in Locust's request event whether its HTTP client followed a redirect, and where to.

Both clients give a response a ``history``, but not in every case: neither does if the request then got no response,
and ``FastHttpSession`` does not with an error status. Those requests count too, as they do in the built-in scenarios.
"""

from traceback import walk_tb
from typing import Any

from locust.clients import HttpSession, ResponseContextManager
from locust.contrib.fasthttp import ErrorResponse, FastResponse


def redirect_target(response: Any) -> str:
    """Return the URL to which the request was last sent again after a redirect; empty if it was not, or if the response
    is of another client."""
    if isinstance(response, FastResponse):
        request = response.request
        if isinstance(response, ErrorResponse):
            # Its request is made up afterwards. The real one is on the error, which `RetriesExceeded` wraps.
            error = getattr(response.error, "original", None) or response.error
            request = getattr(error, "request", None)
        # geventhttpclient, like urllib, marks a request that a redirect has changed as unverifiable (RFC 2965).
        return str(request.url) if request is not None and getattr(request, "unverifiable", False) is True else ""
    if isinstance(response, ResponseContextManager) and (response.history or failed_at_redirect_target(response)):
        return str(response.request.url)
    return ""


def failed_at_redirect_target(response: Any) -> bool:
    """Return whether an `HttpSession` got no response after a redirect. Only the error's traceback shows that, and
    Locust then reports the target's URL instead of the first one."""
    if not isinstance(response, ResponseContextManager) or response.error is None:
        return False
    following = HttpSession.resolve_redirects.__code__
    return any(frame.f_code is following for frame, _line in walk_tb(response.error.__traceback__))
