"""What an unexpected answer means."""

import pytest

from confman_tui.clients.answers import Answer, error_of
from confman_tui.systems import SYSTEMS


@pytest.mark.parametrize("system", SYSTEMS.values(), ids=SYSTEMS)
@pytest.mark.parametrize("status", [429, 501, 502, 504, 507])
def test_the_trouble_of_a_server_or_its_proxy_is_named_by_status_and_node(system, status):
    answer = Answer("http://127.0.0.1:6200", status, b"no room", False, system.outcome(status, b"no room"))
    assert str(error_of(answer, ":6200", system)).startswith(f"{status} from :6200: ")
