"""Applies this program's settings to the options that Locust has parsed. Other options stay as the user set them."""

import sys
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any, Literal

from confman_tui.core.errors import UsageError
from confman_tui.features.locustfiles.load.argv import LocustArgv
from confman_tui.features.locustfiles.load.hosts import on_node
from confman_tui.load.locust_support import locust_hacks
from confman_tui.measurement.plan import RunPlan

_OVERRIDDEN_FLAGS = {
    "num_users": "--users",
    "csv_prefix": "--csv",
    "stats_history_enabled": "--csv-full-history",
    "html_file": "--html",
    **{
        name: f"--{name.replace('_', '-')}"
        for name in (
            *("spawn_rate", "run_time", "host", "processes", "enable_rebalancing"),
            *("master", "master_bind_host", "master_bind_port", "expect_workers", "expect_workers_max_wait"),
            *("worker", "master_host", "master_port", "json", "json_file", "print_stats", "logfile"),
            *("headful", "autostart", "autoquit", "class_picker", "build_path", "tls_cert", "tls_key"),
            *("web_host", "web_host_display_name", "web_port", "web_login", "web_base_path", "web_allowed_hosts"),
        )
    },
}
"""The options on users, spawn rate, duration, host, workers and output, with their flags. Values are never shown, as a
host may contain a password."""
_REFUSED_FLAGS = {
    "list_commands": "--list",
    "show_task_ratio": "--show-task-ratio",
    "show_task_ratio_json": "--show-task-ratio-json",
}
_FLAGS_THAT_EXIT = ("-h", "--help", "-V", "--version")
_OPTIONS_WITHOUT_EFFECT_ON_LOAD = ("locustfile", "config", "headless", "only_summary", "loglevel", "skip_log_setup")


def command_line(path: str, arguments: Sequence[str]) -> list[str]:
    """Return Locust's command line with the user's ``arguments``. Raises UsageError."""
    if flag := next((word for word in arguments if word in _FLAGS_THAT_EXIT), None):
        raise _runs_nothing_error(flag)
    return ["locust", "-f", path, *arguments]


def _runs_nothing_error(flag: str) -> UsageError:
    return UsageError(f"Locust's option {flag} runs no load; leave it out, or give it to `locust` itself")


class LocustOptions:
    """Overrides Locust's options that this program owns, and remembers what the user had set."""

    def __init__(self, plan: RunPlan, role: Literal["master", "worker"] | None = None) -> None:
        self.overridden: list[str] = []
        """The flags whose values were set by the user and replaced."""
        self.host = ""
        """The user's value of Locust's ``--host``, of which all but the address still applies."""
        self.secrets: list[str] = []
        """The values of the custom arguments that the locustfile declares as secret."""
        self.affecting_load: dict[str, str] = {}
        """The user's values that may change what is sent, except secrets. They are hashed together with the
        locustfile's code (`loader.digest`), so that a run with other values does not pass for the same load."""
        self._plan = plan
        self._role_values = {role: True, "expect_workers": plan.workers} if role else {}

    def track(self, parser: Any, argv: LocustArgv | None = None) -> None:
        """Hook into Locust's ``parser``; nothing is parsed yet.

        Whenever Locust parses its arguments later, this object records what the user had set, and Locust gets the
        options with this program's values. A bad argument then raises UsageError instead of ending the process.
        """

        def refuse(message: str) -> None:
            raise UsageError(f"Locust's options for {self._plan.workload.locustfile}: {_without_values(message)}")

        argv = argv or LocustArgv(self._plan, "", ())
        apply = partial(self._apply, parser, argv.node)
        locust_hacks.intercept_parsing(parser, apply, refuse, lambda: argv.as_given(sys.argv[1:]))

    def _apply(self, parser: Any, node: str, options: Any) -> Any:
        # An option counts as given by the user if it differs from its default. That test is wrong for two options.
        given = {name: value for name, value in vars(options).items() if value != parser.get_default(name)}
        if not options.stop_timeout:  # the default is the text "0", which differs from the number that it is parsed to
            given.pop("stop_timeout", None)
        if options.user_classes:  # the default is taken from LOCUST_USER_CLASSES, so it may be the user's choice too
            given["user_classes"] = options.user_classes
        if flag := next((flag for name, flag in _REFUSED_FLAGS.items() if name in given), None):
            raise _runs_nothing_error(flag)
        if options.locustfile != ",".join(self._plan.workload.locustfiles):
            raise UsageError("Locust's option --locustfile is not supported after --; give -f before it")
        own = self._own_values()
        self.host = given.get("host") or ""
        self.overridden = [
            flag for name, flag in _OVERRIDDEN_FLAGS.items() if name in given and given[name] != own.get(name)
        ]
        self._record_values(given, parser.secret_args_included_in_web_ui)
        vars(options).update({name: parser.get_default(name) for name in _OVERRIDDEN_FLAGS}, **own)
        options.host = on_node(self.host, node) if node else None
        return options

    def restore(self, options: Any) -> None:
        """Override the users, spawn rate and duration again, in case a listener has changed them."""
        own = self._own_values()
        changed = [flag for name, flag in _OVERRIDDEN_FLAGS.items() if name in own and vars(options)[name] != own[name]]
        self.overridden += [flag for flag in changed if flag not in self.overridden]
        vars(options).update(own)

    def _own_values(self) -> dict[str, object]:
        plan = self._plan
        return {
            "num_users": plan.users,
            "spawn_rate": plan.users,
            "run_time": plan.duration_s and _whole_if_possible(plan.warmup_s + plan.duration_s),
            "headless": True,
            "only_summary": True,
            **self._role_values,
        }

    def _record_values(self, given: Mapping[str, object], secret_names: Mapping[str, object]) -> None:
        self.secrets = [str(value) for name, value in given.items() if name in secret_names]
        left_out = {*_OVERRIDDEN_FLAGS, *_OPTIONS_WITHOUT_EFFECT_ON_LOAD, *secret_names}
        self.affecting_load = {
            name: repr(value)
            for name, value in given.items()
            # the text of any other object may differ from run to run
            if name not in left_out and isinstance(value, str | int | float | list | dict)
        }


def _without_values(message: str) -> str:
    """Leave only the flags in argparse's list of unknown arguments, because their values may be credentials."""
    before, label, words = message.partition("unrecognized arguments: ")
    flags = " ".join(word.partition("=")[0] for word in words.split() if word.startswith("-"))
    return f"{before}{label}{flags}; `locust -f FILE --help` lists them" if label else message


def _whole_if_possible(seconds: float) -> float:
    """Return whole seconds as an int, which is what files expect of ``run_time``."""
    return int(seconds) if seconds == int(seconds) else seconds
