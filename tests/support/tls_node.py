"""A node of the demo cluster that speaks TLS, as a process. Its last argument is its certificate with its key, PEM.

Started by `tests.support.tls_cluster` only.
"""

import functools
import sys

import uvicorn.config

from confman_tui.demo import node


def main() -> None:
    """The process's life: the demo's node, with two more options for its server."""
    uvicorn.config.Config = functools.partial(uvicorn.config.Config, ssl_certfile=sys.argv.pop())  # type: ignore[assignment, misc]
    node.main()


if __name__ == "__main__":
    main()
