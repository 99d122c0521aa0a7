"""Words which logs of the user's own nodes are followed, and why the others are not."""

from collections.abc import Sequence

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.node_logs import LogSource, LogState

_WHY_AND_HOW = {
    LogState.OFF: "--logs is off. Set it to events.",
    LogState.NO_PROCESS: "no process of yours on this machine is known to be the node. Give --log-cmd.",
    LogState.OTHER_USER: "the process or its file belongs to another user. Give --log-cmd.",
    LogState.NO_FILE: "the output does not go to a file. Redirect it to a file for each node, or give --log-cmd.",
    LogState.SHARED_FILE: "several nodes write to one file. Give each node its own, or give --log-cmd.",
    LogState.COMMAND_FAILED: "--log-cmd failed again and again. Try it by hand, and start again.",
    LogState.COMMAND_SILENT: (
        "--log-cmd printed nothing usable about the election. Try it by hand, and check that it may read the log."
    ),
    LogState.SAME_COMMAND: "--log-cmd is the same for several nodes. Add {port}, {number} or {member}.",
    LogState.NO_PLACEHOLDER_VALUE: "a placeholder of --log-cmd has no safe value. Use {host} or {port}.",
    LogState.NO_READER: "this program's reader has ended. Start again.",
}


def unread_logs_text(sources: Sequence[LogSource], name_of: NodeNames) -> str:
    """Return sentences on why logs are not followed, and how to get them; empty if all are."""
    sentences = []
    for state, why_and_how in _WHY_AND_HOW.items():
        if names := [name_of(source.node) for source in sources if source.state is state]:
            sentences.append(f"No log of {', '.join(names)}: {why_and_how}")
    return " ".join(sentences)


def followed_logs_text(sources: Sequence[LogSource], name_of: NodeNames, *, saves_lines: bool) -> str:
    names = ", ".join(name_of(source.node) for source in sources)
    paths = ", ".join(path for source in sources for path in source.paths)
    saved = "lines are saved too" if saves_lines else "no line is saved"
    return f"following the logs of {names} ({saved}): {paths or 'by --log-cmd'}"
