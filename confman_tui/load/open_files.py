"""Raises the open-file limit for a run: each user holds one connection to every node that it has sent requests to."""

import resource

from confman_tui.core.errors import UsageError

RESERVED_FILES = 256
"""The files that a load-generating process has open besides its users' connections."""


def raise_open_file_limit(users: int, nodes: int, processes: int = 1) -> None:
    """Raise the soft limit, which later child processes inherit, to what ``users`` spread over ``processes`` need.
    Raises UsageError if the hard limit doesn't allow one connection per user."""
    each = -(-users // max(processes, 1))
    minimum, wanted = each + RESERVED_FILES, each * max(nodes, 1) + RESERVED_FILES
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard != resource.RLIM_INFINITY and minimum > hard:
        where = "each worker" if processes > 1 else "one process"
        raise UsageError(
            f"{users:,} users need {minimum:,} open files in {where}, and this system allows {hard:,} (ulimit -Hn): at "
            f"most {max(hard - RESERVED_FILES, 0):,} users in a process are possible"
        )
    if soft == resource.RLIM_INFINITY or soft >= wanted:
        return
    if hard != resource.RLIM_INFINITY:
        wanted = min(wanted, hard)
    try:
        resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
    except OSError, ValueError:
        # some systems have a limit of their own below the hard one
        if soft < minimum:
            raise UsageError(
                f"{users:,} users need {minimum:,} open files, and this system refuses more than {soft:,}"
            ) from None
