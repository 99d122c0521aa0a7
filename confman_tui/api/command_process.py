"""The process behind an `api.Cluster`: reads commands from standard input and replies on standard output.

It does not use the kernel's parent-death signal, which would leave faults and keys behind. When its input closes or the
caller dies, it stops the command in progress as SIGTERM does on the command line, and ends.
"""

import contextlib
import os
import queue
import select
import signal
import sys

import msgspec

from confman_tui.api.pipe_messages import CommandReply, CommandRequest
from confman_tui.core import errors, signals
from confman_tui.core.child_process import inside, pipes
from confman_tui.core.child_process.start import EXCLUDED_ENV_PREFIXES
from confman_tui.core.environment import SECRET_VARIABLES, clean_environment, use_user_environment
from confman_tui.core.machine.local_limits import exit_reason_of
from confman_tui.core.paths import ensure_home
from confman_tui.core.secret import hide_in_output
from confman_tui.core.supervision import start_thread, take_unexpected
from confman_tui.core.text.command_lines import json_without_commands

_CALLER_CHECK_MS = 500
"""How often to check that the caller is alive, since a fork of it may keep the pipe open."""


def _read_requests(requests: queue.SimpleQueue[CommandRequest | None], reply_fd: int) -> None:
    splitter, poll, caller_pid = pipes.MessageDecoder(CommandRequest), select.poll(), int(sys.argv[1])
    poll.register(inside.STDIN, select.POLLIN)
    while os.getppid() == caller_pid:
        if poll.poll(_CALLER_CHECK_MS):
            if not (data := os.read(inside.STDIN, pipes.READ_CHUNK_BYTES)):
                break
            for request in splitter.feed(data):
                requests.put(request)
    # Nobody may be left to read a reply, and a full pipe would block this process for ever.
    os.dup2(inside.STDERR, reply_fd)
    requests.put(None)
    os.kill(os.getpid(), signal.SIGTERM)


def _adopt_environment(variables: dict[str, str]) -> None:
    """Take on the caller's present variables, as if this process had been started now."""
    inherited = {
        name: value
        for name, value in variables.items()
        if name not in SECRET_VARIABLES and not name.startswith(EXCLUDED_ENV_PREFIXES)
    }
    for name in os.environ.keys() - inherited.keys():
        del os.environ[name]
    os.environ.update(inherited)
    clean_environment()
    use_user_environment(variables)
    ensure_home()


def main() -> None:
    signal.signal(signal.SIGTERM, signal.SIG_DFL)  # the caller may ignore it
    signals.install_exit_handlers()
    sink = inside.reserve_stdout_for_messages()
    clean_environment()
    ensure_home()
    requests: queue.SimpleQueue[CommandRequest | None] = queue.SimpleQueue()
    start_thread(_read_requests, requests, sink, name="requests")
    from confman_tui.api.command_runner import HeadlessCommands  # slow to import

    runner = HeadlessCommands()

    def end(number: int, frame: object) -> None:
        signals.is_new_request()  # so that a repetition does not cut the closing short
        signals.install_exit_handlers()
        runner.close()
        signals.exit_program(errors.EXIT_INTERRUPTED)

    for number in signals.unignored_exit_signals():
        signal.signal(number, end)
    while (request := requests.get()) is not None:
        try:
            _adopt_environment(request.variables)
            reply = runner.run(request)
        except errors.ConfmanTuiError as error:
            reply = CommandReply(error.exit_code, str(error))
        except Exception as error:
            reason = exit_reason_of(error)
            reply = CommandReply(reason.code, reason.text)
        if (unexpected := [*take_unexpected()]) and reply.exit_code != errors.EXIT_CRASH:
            reason = exit_reason_of(unexpected[0])
            reply = CommandReply(reason.code, reason.text)
        with contextlib.suppress(OSError):
            text = json_without_commands(msgspec.json.encode(reply).decode())
            pipes.send(sink, msgspec.Raw(hide_in_output(text)))
    end(0, None)


if __name__ == "__main__":
    main()
