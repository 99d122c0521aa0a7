"""What an unexpected answer means."""

import pytest

from confman_tui.clients.responses import NodeResponse, error_of
from confman_tui.systems import SYSTEMS
from confman_tui.systems.refusals import outcome_of


@pytest.mark.parametrize("system", SYSTEMS.values(), ids=SYSTEMS)
@pytest.mark.parametrize("status", [429, 501, 502, 504, 507])
def test_server_and_proxy_errors_name_status_and_node(system, status):
    answer = NodeResponse("http://127.0.0.1:6200", status, b"no room", False, outcome_of(system, status, b"no room"))
    assert str(error_of(answer, ":6200", system)).startswith(f"{status} from :6200: ")
