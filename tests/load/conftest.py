"""A real server in a process of its own, and engines that are always closed."""

from collections.abc import Iterator

import pytest

from confman_tui.load.engine import Engine
from confman_tui.load.locust_support.locust_setup import prepare_locust
from tests.support.confman_server import Server
from tests.support.waiting import DEADLINE_S

prepare_locust()

SERVER_DELAY_S = 0.005
"""Without a delay, users without think time and the server each keep a core busy for as long as a run lasts."""


@pytest.fixture(scope="session")
def one_server() -> Iterator[Server]:
    with Server() as server:
        yield server


@pytest.fixture
def server(one_server: Server) -> Server:
    """The one server, responding correctly after `SERVER_DELAY_S`, and with nothing counted."""
    one_server.control(mode="ok", delay_s=SERVER_DELAY_S, delays_s=[], stall_s=0, to="", clear=True)
    return one_server


@pytest.fixture
def engine() -> Iterator[Engine]:
    """A started engine, closed after the test."""
    engine = Engine()
    engine.start()
    yield engine
    assert engine.close(DEADLINE_S)
