"""Turns settings back into a command line, wherever they came from. A new setting needs no change here.

The result of a run, or of a hunt's trial, can have such a command, with which the user repeats the run.
"""

import os
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from confman_tui.core.secret import hide_in_output
from confman_tui.settings import scenarios
from confman_tui.settings.consistency import FLAGS_THAT_WRITE_DATA
from confman_tui.settings.faults.injection import COMMAND_FLAGS, LINK_COMMAND_KINDS, FaultInjectionMethods
from confman_tui.settings.faults.kinds import ROLLING_RESTART
from confman_tui.settings.local_cluster.demo_timing import default_heartbeat_ms
from confman_tui.settings.local_cluster.trial_settings import implied_flags
from confman_tui.settings.options import BY_NAME, SETTINGS, Settings
from confman_tui.settings.repeat_needs import lacks_allow_faults
from confman_tui.settings.scenarios import Scenario
from confman_tui.settings.setting import PROGRAM, Setting
from confman_tui.settings.setting_secrets import shown_assignment, shown_setting
from confman_tui.settings.values import format_host_port
from confman_tui.systems import ETCD

_OUTPUT_GROUPS = ("results", "dashboard")
_LOCAL_CLUSTER_GROUP = BY_NAME["demo"].group
_NEVER = ("scenario", "workload", "locustfile", "print-config", "demo-ports", "demo-data", "label")
"""The load is named separately. A repetition gets a new cluster, and leaves the user's ``--demo-data`` alone. It
may run other code, and so must not join the runs of a label."""
_OF_OWN_CLUSTERS = (
    *("host", "nodes", "discover", "context", "config", "from-env", "allow-faults", "logs", "log-cmd"),
    *("user", "cert", "key", "ca-file", "tls-server-name", "insecure"),
)


def repeat_command(settings: Settings) -> tuple[str, ...]:
    """Return the arguments of a headless command with these settings, from the program's name on. It has what differs
    from the defaults, except for secrets, the user's `own_commands`, and how results are shown and saved."""
    if settings.traits.fixed_scenarios:
        settings = _without_series(settings)
    words = [PROGRAM, *settings.traits.words]
    if settings.takes("headless"):
        words.append("--headless")
    chosen = [setting for setting in _chosen(settings) if not setting.name.endswith("-cmd")]
    for setting in chosen:
        words += _words_of(setting, settings) if setting.group == _LOCAL_CLUSTER_GROUP else ()
    for scenario in _loads_of(settings):
        words += _words_of_load(scenario, settings)
    for setting in chosen:
        words += _words_of(setting, settings) if setting.group != _LOCAL_CLUSTER_GROUP else ()
    # a file's name may have bytes that JSON can't hold
    return tuple(hide_in_output(os.fsencode(word).decode(errors="replace")) for word in words)


def own_commands(settings: Settings) -> dict[str, list[str]]:
    """Return the flag and value of each command that `repeat_command` leaves out, by the setting's name. Any word of a
    command may be a secret."""
    commands = (setting for setting in _chosen(settings) if setting.name.endswith("-cmd"))
    return {setting.name: words for setting in commands if (words := _words_of(setting, settings))}


def _chosen(settings: Settings) -> list[Setting]:
    left_out = {*_NEVER, *_not_for_cluster(settings), *_not_for_load(settings)}
    return [setting for setting in SETTINGS if _may_matter(setting, settings) and setting.name not in left_out]


def _may_matter(setting: Setting, settings: Settings) -> bool:
    is_for_output = setting.group in _OUTPUT_GROUPS and setting.name != "full-history"
    return settings.takes(setting.name) and not (setting.secret or setting.env_only or is_for_output)


def _without_series(settings: Settings) -> Settings:
    """Drop a series that the dashboard's form has for its scenarios; a drill or sweep takes one value."""
    return replace(settings, user_steps=(), rate_steps=(), payload_steps=())


# -- settings that are without effect, and would be refused as flags


def _not_for_cluster(settings: Settings) -> Iterator[str]:
    """Yield the names of the settings that have no effect on this kind of cluster.

    One settings file can serve the demo and the user's own cluster. With ``--demo``, its ``log-cmd`` is ignored, but
    the flag ``--log-cmd`` would be refused, and the repeated command would not start.
    """
    if not settings.demo:
        yield from (setting.name for setting in SETTINGS if setting.group == _LOCAL_CLUSTER_GROUP)
        uses_signals = settings.allow_faults or lacks_allow_faults(settings)
        if not (uses_signals or FaultInjectionMethods.from_settings(settings).injects_by_command):
            yield "restart-cmd"
        if settings.logs == "off":
            yield "log-cmd"
        if not settings.cert_file:
            yield "key"
        return
    yield from _OF_OWN_CLUSTERS
    for_links = {f"{kind}-cmd" for kind in LINK_COMMAND_KINDS} if settings.launch_spec else set()
    yield from {*COMMAND_FLAGS, "restart-cmd"} - for_links
    if settings.launch_spec is not None:
        yield from ("demo", "system", "etcd", "demo-fsync")
    else:
        yield "demo-fsync" if settings.system == ETCD.facts.name else "etcd"
    if not settings.sets_raft_timing:
        yield from ("demo-election-timeout", "demo-heartbeat")


def _not_for_load(settings: Settings) -> Iterator[str]:
    has_timed_steps = settings.stepped_parameters and settings.duration_s is None and settings.count is None
    applies = {
        ("rounds", "fault", "max-unavailable"): not settings.traits.offers_every_run,
        ("max-rate", "entries"): not settings.traits.offers_every_run,
        ("rounds",): settings.fault != ROLLING_RESTART,
        ("step",): settings.traits.searches_rate or has_timed_steps,
        ("seed",): (settings.faults or "").startswith("random:"),
        ("master-bind",): settings.workers or settings.expect_workers,
        ("namespace",): settings.read_only,
        FLAGS_THAT_WRITE_DATA: not settings.read_only,
        ("rate", "expect-workers", "writes"): not any(load.workload.locustfile for load in _loads_of(settings)),
    }
    for names, is_applied in applies.items():
        if not is_applied:
            yield from names


# -- the load


def _loads_of(settings: Settings) -> tuple[Scenario, ...]:
    if settings.traits.runs_fault_rounds:
        return settings.custom_scenarios[:1]
    if not settings.takes("scenario"):
        return ()
    custom = {scenario.name: scenario for scenario in settings.custom_scenarios}
    return tuple(custom.get(name) or scenarios.by_name(name) for name in settings.scenario_names)


def _words_of_load(scenario: Scenario, settings: Settings) -> list[str]:
    if scenario.workload.locustfile:
        return _flag_and_value("--locustfile", ",".join(scenario.workload.locustfiles))
    if settings.workload is None or scenario in (*scenarios.CATALOGUE, *scenarios.PRESETS):
        return ["--scenario", scenario.name]
    return _flag_and_value("--workload", settings.workload)


# -- one setting


def _words_of(setting: Setting, settings: Settings) -> list[str]:
    """Return the flag with its value; nothing for a default, unless leaving that out would mean something else.

    A default value must be written out in three cases:

    - Its flag overrode the environment or the settings file, whose value would apply again without the flag.
    - Giving the setting has an effect of its own: any ``--payload`` replaces a workload's value sizes.
    - ``--as-trial`` implies another value, such as ``--request-timeout 15s``. The implied value is left out instead.
    """
    value = getattr(settings, setting.field)
    is_needed = setting.name in settings.overridden or getattr(settings, f"{setting.name}_given", False)
    if (implied := implied_flags(settings).get(setting.name)) is not None:
        if value == setting.parse(implied):
            return []
        is_needed = True
    if setting.switch:
        is_default = value == setting.parse(setting.default or "false")
        return [] if is_default and not is_needed else [setting.flag if value else f"{setting.flag}=no"]
    if setting.many:
        return [word for item in value for word in _flag_and_value(setting.flag, _item_text(setting, item))]
    text = settings.form_text(setting) if setting.editable else _text_of(setting, value)
    if not text or (_is_default(setting, text, settings) and not is_needed):
        return []
    return _flag_and_value(setting.flag, shown_setting(setting.name, text))


def _flag_and_value(flag: str, text: str) -> list[str]:
    return [f"{flag}={text}"] if text.startswith("-") else [flag, text]


def _item_text(setting: Setting, item: Any) -> str:
    if isinstance(item, tuple):
        name, value = item
        return shown_assignment(setting.name, name, value)
    return shown_setting(setting.name, _text_of(setting, item))


def _text_of(setting: Setting, value: Any) -> str:
    """Return the text that the setting's parser turns into this value; empty for None."""
    if value is None:
        return ""
    if isinstance(value, float):
        return f"{value:.9f}".rstrip("0").rstrip(".") + ("s" if setting.field.endswith("_s") else "")
    if not isinstance(value, tuple):
        return str(value)
    if setting.metavar == "HOST:PORT":
        return format_host_port(*value)
    return (", " if setting.listed else "-").join(_text_of(setting, item) for item in value)


def _is_default(setting: Setting, text: str, settings: Settings) -> bool:
    default = _default_of(setting, settings)
    return default is not None and (text == default or setting.parse(text) == setting.parse(default))


def _default_of(setting: Setting, settings: Settings) -> str | None:
    """Return the text of the value that the setting gets without its flag; None if it has no default.

    That is not always the setting's own default. A command may have another, as ``status`` has for ``--poll-timeout``.
    The heartbeat follows from the election timeout. etcd uses only the first value of the default election timeout, so
    ``1000-3000`` becomes ``1000``, which means 1000 to 2000 ms. A launch file may give the number of nodes.
    """
    if (of_command := settings.traits.defaults.get(setting.name)) is not None:
        return of_command.text
    is_etcd = settings.system == ETCD.facts.name
    if setting.name == "demo-heartbeat":
        return str(default_heartbeat_ms(settings.demo_election_timeout_ms[0], on_etcd=is_etcd))
    if setting.name == "demo-election-timeout" and is_etcd and setting.default is not None:
        return setting.default.partition("-")[0]
    if setting.name == "demo-nodes" and settings.launch_spec is not None and settings.launch_spec.nodes:
        return str(settings.launch_spec.nodes)
    return setting.default
