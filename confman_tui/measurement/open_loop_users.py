"""How many users an open loop gets, unless the user says."""

from math import ceil

from confman_tui.settings.scenarios import REQUEST_TIMEOUT_S

MAX_DEFAULT_USERS = 256


def default_open_loop_users(rate: float, scenario_users: int, request_timeout_s: float = REQUEST_TIMEOUT_S) -> int:
    """Return enough users to hold the rate even if every request times out (Little's law): at least the scenario's
    users, and otherwise at most 256, so that a stall does not open thousands of connections."""
    return max(scenario_users, min(MAX_DEFAULT_USERS, ceil(rate * max(request_timeout_s, REQUEST_TIMEOUT_S))))
