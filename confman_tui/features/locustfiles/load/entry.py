"""The entry point of a locustfile's worker; its argument is the file descriptor of its socket to the main process."""

import json
import os
import sys

from confman_tui.core.child_process.inside import end_with_program
from confman_tui.core.environment import stop_exporting_secrets


def main() -> None:
    """Complete the environment from standard input, and only then import Locust and gevent, which read it."""
    socket_fd = int(end_with_program()[0])
    for name, value in json.loads(sys.stdin.buffer.read()).items():
        os.environ[name] = value
    stop_exporting_secrets()
    from confman_tui.features.locustfiles.load import worker

    worker.main(socket_fd)


if __name__ == "__main__":
    main()
