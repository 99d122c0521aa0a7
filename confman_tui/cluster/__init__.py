"""The cluster's state: membership, polling, health and elections."""

import confman_tui.clients  # noqa: F401 - makes the import of httpx fast
