"""Settings that depend on one another: derives values from others, and refuses contradictions."""

from __future__ import annotations

import secrets

from confman_tui.core.errors import UsageError
from confman_tui.settings import scenarios, values
from confman_tui.settings.fault_flags import check_fault_flags
from confman_tui.settings.faults.injection import (
    FaultInjectionMethods,
    can_relay,
)
from confman_tui.settings.faults.kinds import fault_kind_of_drill
from confman_tui.settings.faults.schedule import has_link_faults, parse
from confman_tui.settings.local_cluster.demo_timing import resolve_demo_timing
from confman_tui.settings.local_cluster.launch_settings import resolve_launch
from confman_tui.settings.local_cluster.lose_unsynced import resolve_lose_unsynced
from confman_tui.settings.locustfiles import locustfile_scenarios
from confman_tui.settings.options import BY_NAME, EXPORT_FORMATS, REPORT_FORMATS
from confman_tui.settings.options.cluster import AUTO
from confman_tui.settings.options.load import CAPACITY_SCENARIO, CAPACITY_TRIAL_S
from confman_tui.settings.options.results import format_of_file
from confman_tui.settings.options.run_parameters import EDITABLE_PARAMETERS
from confman_tui.settings.scenarios import ReadRouting, Routing
from confman_tui.settings.setting import (
    AB,
    BENCH,
    CAPACITY,
    DEMO,
    DRILL,
    EXPORT,
    HUNT,
    MONITORING_COMMANDS,
    REPORT,
    RUNS,
    STATUS,
    SWEEP,
    WORKER,
)
from confman_tui.settings.sources.origins import Origin, Rank, SettingsDraft
from confman_tui.settings.workload_file import load_workload
from confman_tui.systems import CONFMAN, ETCD

_DEMO_FLAGS = ("etcd", *(name for name in BY_NAME if name.startswith("demo-")))
_DRILL_FLAGS = ("rounds", "fault", "max-unavailable")
FLAGS_THAT_WRITE_DATA = (
    *("demo", "launch", "tier", "fresh", "workload", "locustfile", "payload", "payload-kind"),
    *("check-reads", "probe", "verify", "late", "entries"),
)
_RUN_FLAGS = (
    *("demo", "launch", "scenario", "fresh", "users", "rate", "reads", "duration", "payload", "nodes", "host"),
    *("step", "warmup", "repeat", "entries", "threshold", "faults", "seed", "workload", "locustfile"),
)


def make_consistent(draft: SettingsDraft) -> None:
    """Set the values that follow from other settings. Raise UsageError for contradictory or missing ones."""
    _resolve_workload(draft)
    _resolve_locustfiles(draft)
    _apply_capacity_search_defaults(draft)
    _expand_scenario_names(draft)
    _resolve_drill_load(draft)
    _restrict_to_read_only_scenarios(draft)
    resolve_launch(draft)
    _resolve_cluster(draft)
    resolve_lose_unsynced(draft)
    draft.values["host_given"] = draft.is_given("host")
    draft.values["wait_given"] = draft.is_given("wait")
    _add_url_schemes(draft)
    _check_demo_system_and_set_defaults(draft)
    _match_demo_ports_to_node_count(draft)
    resolve_demo_timing(draft)
    draft.values["demo_relay"] = _needs_relay(draft)
    draft.values["poll_alert_s"] = min(draft.values["poll_alert_s"], draft.values["poll_s"])
    _resolve_series(draft)
    given = tuple(dict.fromkeys(draft.values["thresholds"]))
    draft.values["thresholds"] = () if len(given) == 1 and given[0].lower() in values.FALSE else given
    _resolve_seed_for_random_faults(draft)
    _check_routing_conflicts(draft)
    if draft.command == BENCH:
        _check_bench_flags(draft)
    _check_flag_dependencies(draft)
    check_fault_flags(draft)
    _resolve_format(draft)


def _resolve_format(draft: SettingsDraft) -> None:
    formats = {REPORT: REPORT_FORMATS, EXPORT: EXPORT_FORMATS}.get(draft.command, ())
    if draft.values["format"] is None and (output := draft.values["output"]) and format_of_file(output) in formats:
        draft.values["format"] = format_of_file(output)
    if draft.given_as_flag("format") and (format := draft.values["format"]) not in formats:
        allowed = ", ".join(formats)
        other = REPORT if draft.command == EXPORT else EXPORT
        raise UsageError(f"--format: {draft.command} writes {allowed}; {format} is what {other} writes")


def _restrict_to_read_only_scenarios(draft: SettingsDraft) -> None:
    values = draft.values
    if not values["read_only"]:
        if draft.given_as_flag("namespace"):
            raise UsageError("--namespace needs --read-only: this program writes only to its own namespaces")
        return
    if draft.command not in (BENCH, CAPACITY):
        values["read_only"] = False  # set in the file or the environment, and meant for other runs
        return
    if not values["namespaces"]:
        raise UsageError("--read-only needs --namespace NAME, whose keys are read")
    draft.refuse_flags(FLAGS_THAT_WRITE_DATA, "--read-only writes nothing, so leave {flag} out")
    reading = tuple(name for name in scenarios.builtin_names() if scenarios.by_name(name).workload.read_only)
    writing = [name for name in values["scenario_names"] if name not in reading]
    if draft.given_as_flag("scenario") and writing:
        raise UsageError(f"--read-only: {writing[0]} writes; choose from {', '.join(reading)}")
    values["scenario_names"] = tuple(name for name in values["scenario_names"] if name in reading) or reading
    values["probe_s"] = 0.0
    values["check_reads"] = "off"


def _resolve_workload(draft: SettingsDraft) -> None:
    """Load ``--workload`` as a scenario. It runs after any ``--scenario`` from the same source (flags, environment or
    file). If their sources differ, only the setting with the higher precedence applies."""
    source = draft.values["workload"]
    draft.values["workload_scenario"] = None
    if source is None or draft.command not in BY_NAME["workload"].commands:
        return
    custom = load_workload(source)
    draft.values["workload_scenario"] = custom
    if draft.rank("workload") >= draft.rank("scenario"):
        named = draft.values["scenario_names"] if draft.rank("workload") is draft.rank("scenario") else ()
        draft.values["scenario_names"] = (*named, custom.name)


def _resolve_locustfiles(draft: SettingsDraft) -> None:
    """Make a scenario of each ``--locustfile``, to run after the scenarios named by the same source."""
    given = draft.values
    paths = given["locustfiles"] if draft.command in BY_NAME["locustfile"].commands else ()
    own = given["locustfile_scenarios"] = locustfile_scenarios(paths, given["workload_scenario"])
    rank = draft.rank("locustfile")
    rival = max(draft.rank("scenario"), draft.rank("workload"))
    if own and rank >= rival:
        given["scenario_names"] = (
            *(given["scenario_names"] if rank is rival else ()),
            *(scenario.name for scenario in own),
        )
    if not own and draft.given_as_flag("locust-args"):
        raise UsageError("what follows -- is for Locust, and needs a locustfile; name one with -f")
    if own and draft.given_as_flag("locustfile"):
        draft.refuse_flags(
            ["rate", "expect-workers", "writes"], "{flag} is not supported with --locustfile; leave it out"
        )


def _apply_capacity_search_defaults(draft: SettingsDraft) -> None:
    if draft.command != CAPACITY:
        return
    values = draft.values
    names = draft.values["scenario_names"]
    if len(names) != 1 or names[0].lower() in scenarios.GROUPS:
        draft.refuse_flags(["scenario"], "{flag}: a capacity search takes one scenario or one --workload")
        values["scenario_names"] = (CAPACITY_SCENARIO,)
    for name in ("users", "rate", "faults"):
        if not draft.given_as_flag(name):
            draft.use_default(name, Rank.DEFAULT, "default of capacity")
    if draft.rank("step") is Rank.DEFAULT:
        values["step_s"] = CAPACITY_TRIAL_S
        draft.origins["step"] = Origin(Rank.DEFAULT, "default of capacity", f"{CAPACITY_TRIAL_S:g}s")


def _expand_scenario_names(draft: SettingsDraft) -> None:
    if draft.command == RUNS:
        # With this command the flag selects saved runs; values from the environment or the file are for new runs.
        for name in ("scenario", "label"):
            if not draft.given_as_flag(name):
                draft.use_default(name, draft.rank(name), "it is for new runs")
        draft.values["scenario_names"] = tuple(name.lower() for name in draft.values["scenario_names"] or ())
        return
    own = (draft.values["workload_scenario"], *draft.values["locustfile_scenarios"])
    workloads = dict.fromkeys(scenario.name for scenario in (*scenarios.PRESETS, *own) if scenario)
    known = values.choice((*scenarios.builtin_names(), *scenarios.GROUPS, *workloads))
    try:
        names = list(dict.fromkeys(map(known, draft.values["scenario_names"])))
    except ValueError as error:
        raise UsageError(f"{draft.source_label('scenario')}: {error}") from None
    if groups := [name for name in scenarios.GROUPS if name in (names or ["all"])]:
        # the larger group contains the smaller one
        suite = scenarios.GROUPS[groups[-1]]
        names = [*suite, *(name for name in names if name not in (*suite, *scenarios.GROUPS))]
    draft.values["scenario_names"] = tuple(names)


def _resolve_drill_load(draft: SettingsDraft) -> None:
    """Choose the scenario that runs during an election drill from flags only, not the environment or settings file."""
    if draft.command != DRILL or not (draft.given_as_flag("scenario") or draft.given_as_flag("locustfile")):
        return
    name, *others = draft.values["scenario_names"]
    if others and draft.given_as_flag("locustfile"):
        raise UsageError("--locustfile: a drill takes one locustfile, without --scenario or --workload")
    if others:
        raise UsageError("--scenario: a drill takes one scenario or one --workload")
    own = {
        scenario.name: scenario
        for scenario in (draft.values["workload_scenario"], *draft.values["locustfile_scenarios"])
        if scenario
    }
    draft.values["workload_scenario"] = own.get(name) or scenarios.by_name(name)


def _resolve_cluster(draft: SettingsDraft) -> None:
    """Choose the demo or a cluster given by address, by source precedence. Raise UsageError if the sources tie."""
    if draft.command == DEMO:
        draft.values["demo"] = True
        return
    if draft.command == WORKER:
        return  # for a worker, the nodes only limit where it may send
    if draft.command in MONITORING_COMMANDS and draft.values["demo"] and not draft.given_as_flag("demo"):
        # A setting that was meant for benchmarks must not make a health check report on a demo cluster.
        draft.use_default("demo", draft.rank("demo"), f"{draft.command} takes --demo only as a flag")
    if draft.command == STATUS:
        draft.values["reports"] = ()
        if draft.rank("poll-timeout") is Rank.DEFAULT:
            draft.values["poll_timeout_s"] = 1.5
            draft.origins["poll-timeout"] = Origin(Rank.DEFAULT, "default of status, which times no election", "1.5s")
    if not draft.values["demo"]:
        # Nodes from a source of higher rank mean another cluster than that of --host.
        if draft.values["nodes"] is not None and Rank.DEFAULT is not draft.rank("host") < draft.rank("nodes"):
            draft.use_default("host", draft.rank("nodes"), f"{draft.source_label('nodes')} names the nodes")
        return
    demo = draft.rank("demo")
    for name in ("nodes", "host"):
        rival = draft.rank(name)
        if rival is demo:
            raise UsageError(
                f"{draft.source_label('demo')} starts its own cluster, so {draft.source_label(name)} can't be "
                "given with it; leave one of the two out"
            )
        if rival > demo:
            draft.values["demo"] = False
            draft.origins["demo"] = Origin(rival, f"{draft.source_label(name)} names a cluster", "false")
            return
    for name in ("nodes", "host"):
        draft.use_default(name, demo, "the demo cluster's own")


def _add_url_schemes(draft: SettingsDraft) -> None:
    """Prefix ``HOST:PORT`` with https if any TLS setting or https endpoint is given, and otherwise with http."""
    given = {name: draft.values[name] for name in ("host", "nodes") if draft.values[name] is not None}
    tls = any(draft.values[name] for name in ("ca_file", "cert_file", "tls_server_name", "insecure"))
    tls = tls or any("https://" in text.lower() for text in given.values())
    draft.values.update({name: values.add_missing_url_schemes(text, tls=tls) for name, text in given.items()})


def _check_demo_system_and_set_defaults(draft: SettingsDraft) -> None:
    values = draft.values
    if values["launch_spec"] is not None or draft.command == AB:  # an experiment checks each side's own settings
        return
    draft.refuse_flags(["launch-env"], "{flag} needs --launch")
    if not (values["demo"] and values["system"] == ETCD.facts.name):
        draft.refuse_flags(["etcd"], "{flag} needs --demo and --system etcd")
        if values["demo"] and values["system"] not in (AUTO, CONFMAN.facts.name):
            draft.refuse_flags(
                ["system"], "a demo cluster is confman or etcd; for other systems, use --launch or name --nodes"
            )
            draft.use_default("system", draft.rank("demo"), "the demo cluster's own")
        return
    values["demo_fsync"] = True
    if values["demo_ports"] is None:
        values["demo_ports"] = ()  # the user's own etcd may be on the default ports


def _needs_relay(draft: SettingsDraft) -> bool:
    """Return whether a local cluster's peers must talk through the relay. It costs time, so it is used only to add
    latency or if link faults may be injected."""
    values = draft.values
    if not can_relay(values) or values["demo_nodes"] == 1 or not (values["demo"] or draft.command == BENCH):
        return False
    if values["demo_rtt_ms"]:
        return True
    if not FaultInjectionMethods.from_settings(values, demo=True).has_relay:
        return False
    if draft.command == DRILL:
        return fault_kind_of_drill(values["fault"]).affects_links
    return draft.command == BENCH and (
        not values["headless"] or bool(values["faults"] and has_link_faults(parse(values["faults"])))
    )


def _match_demo_ports_to_node_count(draft: SettingsDraft) -> None:
    ports = draft.values["demo_ports"]
    count = draft.values["demo_nodes"]
    if ports is not None and len(ports) in (0, count):
        return
    if ports is None or draft.rank("demo-ports") < draft.rank("demo-nodes"):
        # A standalone demo cluster is expected on the default ports; for a run, any ports will do.
        usual = tuple(6100 + 100 * number for number in range(count))
        draft.values["demo_ports"] = usual if draft.command == DEMO else None
    elif draft.rank("demo-ports") > draft.rank("demo-nodes"):
        draft.values["demo_nodes"] = len(ports)
    else:
        raise UsageError(
            f"{draft.source_label('demo-ports')}: names {len(ports)} ports, but there are {count} demo nodes; "
            "name as many"
        )


def _resolve_series(draft: SettingsDraft) -> None:
    """Turn a list of users, rates or payloads into the steps of a series; only one of them may be a list."""
    values = draft.values
    steps = {
        parameter.name: parameter.editable.steps_field
        for parameter in EDITABLE_PARAMETERS
        if parameter.editable and parameter.editable.steps_field
    }
    values["payload_given"] = draft.is_given("payload")
    for name, field in steps.items():
        _split_list_into_first_value_and_series_steps(draft, name, field)
    if draft.command == SWEEP:
        # A sweep always measures one user in a closed loop, whatever is set for other runs.
        values["users"] = values["rate"] = None
    varied = [draft.source_label(name) for name, field in steps.items() if values[field]]
    if not varied:
        return
    if len(varied) > 1:
        raise UsageError(f"{varied[0]} and {varied[1]} both name several values; a series changes only one of them")
    if values["user_steps"]:
        values["users"] = None
        if values["rate"] is not None:
            raise UsageError(
                f"{draft.source_label('users')} names several values and {draft.source_label('rate')} a rate, which "
                "fixes the throughput; give only one"
            )
    if draft.given_as_flag("step") and draft.given_as_flag("duration"):
        raise UsageError("--step and --duration both give the length of a step; leave one of the two out")
    if draft.rank("step") >= draft.rank("duration"):
        values["duration_s"] = None


def _check_routing_conflicts(draft: SettingsDraft) -> None:
    routing = draft.values["routing"]
    for name in ("reads", "writes"):
        if routing not in (None, Routing.HEALTHY) and draft.values[name] not in (None, ReadRouting.ALL):
            raise UsageError(
                f"{draft.source_label('routing')} {routing} uses all nodes, so it can't be combined with "
                f"{draft.source_label(name)} {draft.values[name]}: give only one"
            )


def _resolve_seed_for_random_faults(draft: SettingsDraft) -> None:
    values = draft.values
    if draft.command != HUNT and not (values["faults"] or "").startswith("random:"):
        draft.refuse_flags(["seed"], "{flag} is for random faults: it needs --faults random:N")
    elif values["seed"] is None:
        values["seed"] = secrets.randbelow(1_000_000)


def _split_list_into_first_value_and_series_steps(draft: SettingsDraft, setting_name: str, steps_field: str) -> None:
    setting = BY_NAME[setting_name]
    given = draft.values[setting.field] or ()
    if len(given) > 1 and draft.command in (*MONITORING_COMMANDS, AB, CAPACITY, DRILL, SWEEP):
        if draft.given_as_flag(setting_name):
            taker = "an experiment" if draft.command == AB else f"a {draft.command}"
            raise UsageError(f"--{setting_name}: {taker} takes one value; several make a series of runs")
        # A series set in the environment or the file does not apply here.
        given = () if setting.default is None else setting.parse(setting.default)
        draft.values["payload_given"] &= setting_name != "payload"
    draft.values[setting.field] = given[0] if given else None
    draft.values[steps_field] = given if len(given) > 1 else ()


def _check_bench_flags(draft: SettingsDraft) -> None:
    values = draft.values
    headless = values["headless"]
    results_only = values["results_only"]
    if draft.given_as_flag("json") and not (headless or results_only):
        raise UsageError("--json needs --headless, --results-only or the command drill or sweep")
    if draft.given_as_flag("report") and not headless:
        raise UsageError("--report needs --headless, drill or sweep; `confman-tui report ID` makes one of a saved run")
    if draft.given_as_flag("scenario") and not headless:
        raise UsageError("--scenario needs --headless; in the dashboard a key starts a scenario")
    if headless or results_only:
        draft.refuse_flags(
            _DRILL_FLAGS, "{flag} is for drills: the drill command, or the dashboard, where a key starts one"
        )
    if results_only:
        draft.refuse_flags(_RUN_FLAGS, "--results-only only shows saved results and runs nothing, so leave {flag} out")
    if headless and not (values["user_steps"] or values["rate_steps"] or values["payload_steps"]):
        draft.refuse_flags(["step"], "{flag} is the length of a step: it needs several --users, --rate or --payload")
    if headless:
        draft.refuse_flags(
            ["max-rate"], "{flag} limits a capacity search: it needs the command capacity, or the dashboard"
        )
        draft.refuse_flags(["entries"], "{flag} needs the command sweep, or the dashboard")


def _check_flag_dependencies(draft: SettingsDraft) -> None:
    values = draft.values
    headless = values["headless"] if draft.command == BENCH else draft.command in (CAPACITY, DRILL, SWEEP)
    if headless and not values["demo"]:
        draft.refuse_flags(_DEMO_FLAGS, "{flag} needs --demo")
    if draft.command == WORKER and values["master"] is None:
        raise UsageError("a worker needs --master HOST:PORT, the address that its master names")
    if not (values["workers"] or values["expect_workers"]):
        draft.refuse_flags(["master-bind"], "{flag} needs --expect-workers (or --workers)")
    if values["user"] and not values["password"]:
        raise UsageError("--user needs a password: set CONFMAN_BENCH_PASSWORD, or password in the settings file")
    if values["user"] and values["system"] == CONFMAN.facts.name:
        raise UsageError("--user is for etcd; Confman takes an API key")
    if values["key_file"] and not values["cert_file"]:
        draft.refuse_flags(["key"], "{flag} needs --cert FILE, the certificate that it belongs to")
