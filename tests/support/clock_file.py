"""A locustfile without users that makes ``locust -t`` last as long as it says.

gevent starts that timer from the time at which its loop last read the clock, which is before Locust's imports. On a
busy machine they take more than a second, so a short run would end before its first request.
"""

from typing import Any

import gevent
from locust import events


@events.init.add_listener  # type: ignore[untyped-decorator]
def _read_the_clock(**_: Any) -> None:
    gevent.get_hub().loop.update_now()
