"""The process that polls the nodes, reads their metrics, and sends probe writes to detect downtime.

It is a separate process because each poll and each probe keeps the interpreter busy for half a millisecond. In the
load's process, ten users' requests would wait for that forty times a second, which would determine their p99. All times
are taken here, so that pauses of the program can't falsify them.

Started by `confman_tui.observer.client` only; it ends when its standard input is closed.
"""

import os

from confman_tui.core.child_process.inside import STDIN, end_with_program, reserve_stdout_for_messages
from confman_tui.core.importing import collector_paused

EXIT_CRASHED = 1


def main() -> None:
    end_with_program()
    with collector_paused():
        from confman_tui.core import event_loop as loops
        from confman_tui.core.child_process.error_pipe import pass_errors_to_program
        from confman_tui.core.child_process.pipes import receive, send
        from confman_tui.core.text.secret_forms import remember_inherited
        from confman_tui.observer.messages import ObserverOptions
        from confman_tui.observer.service import report_crash, serve

    pass_errors_to_program()
    remember_inherited(os.environ)
    sink = reserve_stdout_for_messages()
    crash_sink = os.dup(sink)
    try:
        loops.run(serve(receive(STDIN, ObserverOptions), sink))
    except EOFError:
        pass  # the program has ended before it sent its first message
    except Exception as error:
        send(crash_sink, report_crash(error))
        os._exit(EXIT_CRASHED)
    # Abandon whatever still runs, such as a write to a silent node: its result is no longer needed.
    os._exit(0)


if __name__ == "__main__":
    main()
