"""A locustfile's throttled or denied request is a failure of the run, but says nothing about the cluster."""

from types import SimpleNamespace

import pytest
from gevent import getcurrent

from confman_tui.core.clock import now
from confman_tui.load.locust_support.locust_setup import prepare_locust


@pytest.mark.parametrize(
    ("status", "cause", "stalled"),
    [(401, "denied", []), (403, "denied", []), (429, "throttled", []), (500, "error_status", [0])],
)
def test_a_refusal_has_its_own_cause_and_stalls_no_user(status, cause, stalled):
    prepare_locust()
    from confman_tui.load.locustfiles.meter import Meter

    meter = Meter(lambda request: True, ())
    meter.user_numbers[getcurrent()] = 0
    meter.on_request("GET", "read", 5.0, 0, RuntimeError("failed"), response=SimpleNamespace(status_code=status))
    second, _ = meter.close_second(now(), 1, 0.0)
    assert (second.requests, [found for _, found, _ in second.failures], second.stalled) == (1, [cause], stalled)
