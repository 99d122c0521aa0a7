"""Sends requests to a cluster's nodes: addresses, TLS, transports, redirects and login."""

import sys
from typing import Any, cast

# If it can, httpx imports its own command line with rich and pygments, which takes as long as the rest of it.
cast(dict[str, Any], sys.modules).setdefault("httpx._main", None)
