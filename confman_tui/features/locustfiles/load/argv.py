"""The ``sys.argv`` that a locustfile sees: that of a ``locust --headless`` command for the same run.

The user's arguments keep their places and spelling, but the flags that this program owns have its values. Locust itself
parses the words as the user gave them. Otherwise our flags would hide the user's variables and configuration files,
whose values we warn about and, in the case of a host's base path, still use."""

import re
from collections.abc import Callable, Sequence
from math import ceil

from confman_tui.features.locustfiles.load.hosts import on_node, without_credentials
from confman_tui.measurement.plan import RunPlan

_LONG_FLAGS = {"-H": "--host", "-u": "--users", "-r": "--spawn-rate", "-t": "--run-time"}
_FLAGS = (*_LONG_FLAGS, *_LONG_FLAGS.values(), "--processes")
_FLAG_WITH_VALUE = re.compile(rf"(?:{'|'.join(_FLAGS)})=|-[urt](?=\d)|-H(?=.*:)")
"""The start of a word such as ``--users=5`` or ``-u5``, but not of a custom flag such as ``-region``."""


class LocustArgv:
    """Translates between the user's arguments and those that the locustfile sees."""

    def __init__(self, plan: RunPlan, node: str, given: Sequence[str]) -> None:
        """``given`` is Locust's command line with the user's arguments, and ``node`` the base URL of the leader."""
        self.node = node
        self._given = given
        self._given_values: dict[str, str] = {}
        _replace_values(given, self._note_given_value)
        host = without_credentials(on_node(self._given_values.get("--host", ""), node))
        self._own_values = {"--host": host, "--users": str(plan.users), "--spawn-rate": str(plan.users)}
        if plan.duration_s:
            self._own_values["--run-time"] = str(ceil(plan.warmup_s + plan.duration_s))
        if plan.workers > 1:
            self._own_values["--processes"] = str(plan.workers)

    def _note_given_value(self, flag: str, value: str) -> str:
        self._given_values[flag] = value
        return value

    def for_locustfile(self) -> list[str]:
        added = [] if "--headless" in self._given else ["--headless"]
        for flag, value in self._own_values.items():
            if flag not in self._given_values:
                added += [flag, value]
        program, file_flag, path, *arguments = _replace_values(self._given, self._own_values.get)
        return [program, file_flag, path, *added, *arguments]

    def as_given(self, words: Sequence[str]) -> list[str]:
        """Take our values out of a command line again. Whatever the locustfile has changed in it stays."""

        def given_value(flag: str, value: str) -> str | None:
            return self._given_values.get(flag) if value == self._own_values.get(flag) else value

        return _replace_values(words, given_value)


def _replace_values(words: Sequence[str], new_value: Callable[[str, str], str | None]) -> list[str]:
    """Give each of our flags the value that ``new_value`` returns for its long form and value. None removes it."""
    result: list[str] = []
    remaining = list(words)
    while remaining:
        word = remaining.pop(0)
        if word in _FLAGS and remaining:
            if (value := new_value(_LONG_FLAGS.get(word, word), remaining.pop(0))) is not None:
                result += [word, value]
        elif start := _FLAG_WITH_VALUE.match(word):
            flag = start[0].removesuffix("=")
            if (value := new_value(_LONG_FLAGS.get(flag, flag), word[start.end() :])) is not None:
                result.append(start[0] + value)
        else:
            result.append(word)
    return result
