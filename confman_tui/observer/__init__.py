"""The process that polls the nodes and probes writes, and the program's client for it."""

import confman_tui.clients  # noqa: F401 - makes the import of httpx fast
