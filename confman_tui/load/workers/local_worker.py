"""The process of one local worker, which only the master's `Launcher` starts; its argument is the path of its log. It
ends at the master's request, or when its standard input is closed."""

import contextlib
import logging
import os
import sys
from pathlib import Path

from confman_tui.core.child_process.error_pipe import pass_errors_to_program
from confman_tui.core.child_process.inside import EXIT_ORPHANED, STDIN, end_with_program
from confman_tui.core.child_process.pipes import receive
from confman_tui.core.supervision import start_thread
from confman_tui.core.text.secret_forms import remember_inherited
from confman_tui.load.workers.plan import NoMasterError, WorkerConfig


def main() -> int:
    (log,) = end_with_program()
    remember_inherited(os.environ)
    try:
        options = receive(STDIN, WorkerConfig)
    except EOFError:
        return EXIT_ORPHANED
    # on its own thread, since the hub may be busy with the load
    start_thread(_exit_when_stdin_closes, Path(log), name="end-with-input")
    logging.basicConfig(level=logging.WARNING, format="%(asctime)s %(levelname)s %(name)s: %(message)s")
    from confman_tui.load.locust_support.locust_setup import prepare_locust

    prepare_locust()
    from confman_tui.load.workers.worker import serve_master

    pass_errors_to_program()  # the master explains why a worker could not start
    try:
        serve_master(options)
    except NoMasterError as error:
        sys.stderr.write(f"{error}\n")
        return error.exit_code
    return 0


def _exit_when_stdin_closes(log: Path) -> None:
    with contextlib.suppress(OSError):
        while os.read(STDIN, 64):
            pass
    # the program that would have read and removed the log is gone
    with contextlib.suppress(OSError):
        log.unlink(missing_ok=True)
        log.parent.rmdir()
    os._exit(EXIT_ORPHANED)


if __name__ == "__main__":
    sys.exit(main())
