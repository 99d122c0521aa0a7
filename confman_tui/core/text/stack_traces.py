"""Tells the frames of a stack trace from the lines that say what went wrong."""

from __future__ import annotations

import re
from collections.abc import Sequence

from confman_tui.core.text.log_lines import is_stack_frame

_BETWEEN_TRACES = ("--- End of ", "During handling of the above exception", "The above exception was the direct cause")
_ERROR_LIKE_A_FRAME = re.compile(r"\t(?!at |\.\.\. |\S+:\d+(?: |$))|\[signal |\s+\d+: (?!.*::)\S+ ")
"""Such as ``* permission denied`` after a tab in a list of Go's errors, ``[signal SIGSEGV: …]``, or Rust's
``  0: no space``."""
_GO_LOCATION = re.compile(r"\t\S+\.(?:go|s):\d+")
"""Such as ``/src/etcdmain/etcd.go:204 +0x1d`` after a tab. The line before it names the function."""
_PYTHON_LOCATION = re.compile(r'([ |]+)File "')
"""Such as ``  File "node.py", line 7, in apply``. The lines of source below it are indented further."""


def find_frames(texts: Sequence[str]) -> list[bool]:
    """Return for each of a node's consecutive lines whether it only says where in the code something happened.

    Most frames are known by their own text. Two kinds are known only by their neighbours:

    - Python quotes the source below a location, and that can be any text.
    - Go's zap logger names a function without parentheses, as in ``main.main``, above its location.
    """
    are_frames: list[bool] = []
    location_indent = None
    for index, text in enumerate(texts):
        if location_indent is not None and len(text) - len(text.lstrip(" |")) > location_indent:
            are_frames.append(True)
            continue
        location = _PYTHON_LOCATION.match(text)
        location_indent = len(location[1]) if location else None
        if index and _GO_LOCATION.match(text) and " " not in texts[index - 1]:
            are_frames[-1] = True
        is_frame = is_stack_frame(text) and not _ERROR_LIKE_A_FRAME.match(text)
        are_frames.append(is_frame or location is not None or text.startswith(_BETWEEN_TRACES))
    return are_frames
