"""An exception in a subclass's code fails the request; one in our own code is still a bug."""

import pytest

from confman_tui.core.supervision import take_unexpected
from confman_tui.load import context
from confman_tui.load.run import new_environment
from confman_tui.load.user_options import client_options
from confman_tui.load.users import WriteUser
from tests.support.load_runs import API_KEY


def broken(*_, **__):
    raise KeyError("planted")


class NoTruth:
    __bool__ = broken


class BrokenContext:
    wrap_socket = broken


def new_user(node, **attributes):
    user_class = type("Mine", (WriteUser,), attributes)
    environment = new_environment([user_class])
    variables = {"BENCH_API_KEY": API_KEY, "BENCH_NAMESPACES": "bench"}
    context.attach_context(environment, context.context_from_variables(variables, node, reads=False, writes=True))
    return user_class(environment)


def failure_of_one_request(node, **attributes):
    user = new_user(node, _back_off=lambda *_: None, **attributes)
    user.one_request()
    user.on_stop()
    return repr(user.failure)


@pytest.mark.parametrize(
    ("scheme", "attributes", "error"),
    [
        ("http", {"is_answered_by": broken}, "KeyError"),
        ("http", {"is_answered_by": lambda self, body: NoTruth()}, "KeyError"),
        ("http", {"is_answered_by": lambda self: True}, "TypeError"),
        ("http", {"is_answered_by": lambda self, body: WriteUser.is_answered_by(self, 5)}, "Error"),
        ("https", {"ssl_context_factory": broken}, "KeyError"),
        ("https", {"ssl_context_factory": BrokenContext}, "KeyError"),
        ("https", {"ssl_context_factory": object}, "AttributeError"),
    ],
)
def test_an_exception_of_a_subclass_fails_only_the_request(server, scheme, attributes, error):
    assert failure_of_one_request(server.url.replace("http", scheme), **attributes).endswith(error)
    assert not [*take_unexpected()]


@pytest.mark.parametrize(
    "attributes", [{}, {"is_answered_by": lambda self, body: WriteUser.is_answered_by(self, body)}]
)
def test_an_exception_of_our_own_check_is_a_bug_also_below_a_subclass(server, monkeypatch, attributes):
    monkeypatch.setattr(type(new_user(server.url)._next_request()[1]), "accept_body", broken)
    failure_of_one_request(server.url, **attributes)
    assert [type(error) for error in take_unexpected()] == [KeyError]


@pytest.mark.parametrize(("attributes", "limit_s"), [({"network_timeout": 30}, 30), ({"connection_timeout": 1.0}, 1)])
def test_connecting_has_the_requests_limit_unless_a_subclass_sets_one(attributes, limit_s):
    user = new_user("http://127.0.0.1:1", **attributes)
    assert client_options(user, user.shared).connect_timeout_s == user.connection_timeout == limit_s
