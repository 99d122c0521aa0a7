"""Settings that depend on one another: derives values from others, and refuses contradictions.

`make_consistent` runs after each setting has been parsed on its own. The draft also knows each value's *rank*, which is
the precedence of its source: a flag outranks the environment, and that outranks the settings file. ``draft.traits``
describes the command.

A setting that does not fit the command is usually refused only as a flag (``refuse_flags``). In the environment or the
file it is ignored, since those serve other commands too.
"""

import secrets
from dataclasses import replace

from confman_tui.core.errors import UsageError
from confman_tui.settings import scenarios, values
from confman_tui.settings.command_table import COMMANDS, ClusterUse
from confman_tui.settings.fault_flags import check_fault_flags
from confman_tui.settings.faults.injection import FaultInjectionMethods, can_relay
from confman_tui.settings.faults.kinds import fault_kind_of_drill
from confman_tui.settings.faults.schedule import has_link_faults, parse
from confman_tui.settings.local_cluster.demo_timing import resolve_demo_timing
from confman_tui.settings.local_cluster.launch_settings import resolve_launch
from confman_tui.settings.local_cluster.lose_unsynced import resolve_lose_unsynced
from confman_tui.settings.local_cluster.trial_settings import resolve_as_trial
from confman_tui.settings.locustfiles import locustfile_scenarios
from confman_tui.settings.options import BY_NAME, Settings
from confman_tui.settings.options.cluster import AUTO
from confman_tui.settings.options.load import CAPACITY_SCENARIO
from confman_tui.settings.options.results import format_of_file
from confman_tui.settings.request_count import resolve_count
from confman_tui.settings.scenarios import ReadRouting, Routing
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
    *("step", "warmup", "repeat", "entries", "threshold", "faults", "seed", "workload", "locustfile", "count"),
)


def make_consistent(draft: SettingsDraft) -> None:
    """Set the values that follow from other settings. Raise UsageError for contradictory or missing ones."""
    _apply_defaults_of_command(draft)
    _resolve_workload(draft)
    _resolve_locustfiles(draft)
    _choose_scenario_of_search(draft)
    _expand_scenario_names(draft)
    _resolve_drill_load(draft)
    _restrict_to_read_only_scenarios(draft)
    resolve_launch(draft)
    _resolve_cluster(draft)
    resolve_lose_unsynced(draft)
    resolve_as_trial(draft)
    _record_what_was_given(draft)
    draft.settings = with_url_schemes(draft.settings)
    _check_demo_system_and_set_defaults(draft)
    _match_demo_ports_to_node_count(draft)
    resolve_demo_timing(draft)
    draft.settings = replace(draft.settings, demo_relay=_needs_relay(draft.settings))
    draft.settings = replace(draft.settings, poll_alert_s=min(draft.settings.poll_alert_s, draft.settings.poll_s))
    resolve_count(draft)
    _resolve_series(draft)
    _resolve_thresholds(draft)
    _resolve_seed_for_random_faults(draft)
    _check_routing_conflicts(draft)
    if draft.traits.offers_every_run:
        _check_bench_flags(draft)
    _check_flag_dependencies(draft)
    check_fault_flags(draft)
    _check_log_flags(draft)
    _resolve_format(draft)


def _apply_defaults_of_command(draft: SettingsDraft) -> None:
    for name in draft.traits.ignores:
        draft.set_value(name, BY_NAME[name].default)
    for name, why in draft.traits.only_as_flags.items():
        if not draft.given_as_flag(name):
            draft.use_default(name, Rank.DEFAULT, why)
    for name, default in draft.traits.defaults.items():
        if draft.rank(name) is Rank.DEFAULT:
            draft.set_value(name, default.text)
            draft.origins[name] = Origin(Rank.DEFAULT, default.source, default.text)


def _check_log_flags(draft: SettingsDraft) -> None:
    if draft.settings.demo:
        message = "{flag} is for nodes of your own; the logs of --demo and --launch are always read and saved"
        draft.refuse_flags(["logs", "log-cmd"], message)
    if draft.settings.logs == "off":
        draft.refuse_flags(["log-cmd"], "{flag} needs --logs events or save, since off reads no logs")


def _record_what_was_given(draft: SettingsDraft) -> None:
    draft.settings = replace(
        draft.settings,
        host_given=draft.is_given("host"),
        wait_given=draft.is_given("wait"),
        payload_given=draft.is_given("payload"),
        warmup_given=draft.is_given("warmup"),
    )
    if draft.traits.removes_leftovers and draft.given_as_flag("tier"):
        draft.settings = replace(draft.settings, clean_tier=draft.settings.tier)


def _resolve_thresholds(draft: SettingsDraft) -> None:
    given = tuple(dict.fromkeys(draft.settings.thresholds))
    is_switched_off = len(given) == 1 and given[0].lower() in values.FALSE
    draft.settings = replace(draft.settings, thresholds=() if is_switched_off else given)


def _resolve_format(draft: SettingsDraft) -> None:
    formats = draft.traits.formats
    if draft.settings.format is None and (output := draft.settings.output) and format_of_file(output) in formats:
        draft.settings = replace(draft.settings, format=format_of_file(output))
    if draft.given_as_flag("format") and (format := draft.settings.format) not in formats:
        allowed = ", ".join(formats)
        other = next(row.name for row in COMMANDS.values() if format in row.formats)
        raise UsageError(f"--format: {draft.settings.command} writes {allowed}; {format} is what {other} writes")


def _restrict_to_read_only_scenarios(draft: SettingsDraft) -> None:
    if not draft.settings.read_only:
        if draft.given_as_flag("namespace"):
            raise UsageError("--namespace needs --read-only: this program writes only to its own namespaces")
        return
    if not draft.settings.takes("read-only"):
        # It is set in the file or the environment, and meant for other runs.
        draft.settings = replace(draft.settings, read_only=False)
        return
    if not draft.settings.namespaces:
        raise UsageError("--read-only needs --namespace NAME, whose keys are read")
    draft.refuse_flags(FLAGS_THAT_WRITE_DATA, "--read-only writes nothing, so leave {flag} out")
    reading = tuple(name for name in scenarios.builtin_names() if scenarios.by_name(name).workload.read_only)
    writing = [name for name in draft.settings.scenario_names if name not in reading]
    if draft.given_as_flag("scenario") and writing:
        raise UsageError(f"--read-only: {writing[0]} writes; choose from {', '.join(reading)}")
    chosen = tuple(name for name in draft.settings.scenario_names if name in reading)
    draft.settings = replace(draft.settings, scenario_names=chosen or reading, probe_s=0.0, check_reads="off")


def _resolve_workload(draft: SettingsDraft) -> None:
    """Load ``--workload`` as a scenario. It runs after any ``--scenario`` from the same source (flags, environment or
    file). If their sources differ, only the setting with the higher precedence applies."""
    source = draft.settings.workload
    if source is None or not draft.settings.takes("workload"):
        return
    custom = load_workload(source)
    draft.settings = replace(draft.settings, workload_scenario=custom)
    if draft.rank("workload") >= draft.rank("scenario"):
        named = draft.settings.scenario_names if draft.rank("workload") is draft.rank("scenario") else ()
        draft.settings = replace(draft.settings, scenario_names=(*named, custom.name))


def _resolve_locustfiles(draft: SettingsDraft) -> None:
    """Make a scenario of each ``--locustfile``, to run after the scenarios named by the same source.

    If the sources differ, the higher rank decides what runs. ``-f mine.py`` replaces a ``scenario`` from the settings
    file, and ``--scenario write-1u`` replaces a ``locustfile`` from there. With both flags, write-1u runs first, and
    then mine.py.
    """
    paths = draft.settings.locustfiles if draft.settings.takes("locustfile") else ()
    own = locustfile_scenarios(paths, draft.settings.workload_scenario)
    draft.settings = replace(draft.settings, locustfile_scenarios=own)
    rank = draft.rank("locustfile")
    rival = max(draft.rank("scenario"), draft.rank("workload"))
    if own and rank >= rival:
        named = draft.settings.scenario_names if rank is rival else ()
        draft.settings = replace(draft.settings, scenario_names=(*named, *(scenario.name for scenario in own)))
    if not own and draft.given_as_flag("locust-args"):
        raise UsageError("what follows -- is for Locust, and needs a locustfile; name one with -f")
    if own and draft.given_as_flag("locustfile"):
        draft.refuse_flags(["rate", "expect-workers"], "{flag} is not supported with --locustfile; leave it out")
        advice = "leave it out"
        if draft.settings.takes("reads"):
            advice = f"use --reads {draft.settings.writes}, which applies to all of the file's requests"
        draft.refuse_flags(["writes"], f"{{flag}} is not supported with --locustfile; {advice}")


def _choose_scenario_of_search(draft: SettingsDraft) -> None:
    if not draft.traits.searches_rate:
        return
    names = draft.settings.scenario_names
    if len(names) != 1 or names[0].lower() in scenarios.GROUPS:
        draft.refuse_flags(["scenario"], "{flag}: a capacity search takes one scenario or one --workload")
        draft.settings = replace(draft.settings, scenario_names=(CAPACITY_SCENARIO,))


def _expand_scenario_names(draft: SettingsDraft) -> None:
    if draft.traits.filters_by_scenario:
        draft.settings = replace(
            draft.settings, scenario_names=tuple(name.lower() for name in draft.settings.scenario_names)
        )
        return
    workloads = dict.fromkeys(scenario.name for scenario in (*scenarios.PRESETS, *draft.settings.custom_scenarios))
    known = values.choice((*scenarios.builtin_names(), *scenarios.GROUPS, *workloads))
    try:
        names = list(dict.fromkeys(map(known, draft.settings.scenario_names)))
    except ValueError as error:
        raise UsageError(f"{draft.source_label('scenario')}: {error}") from None
    if groups := [name for name in scenarios.GROUPS if name in (names or ["all"])]:
        # the larger group contains the smaller one
        suite = scenarios.GROUPS[groups[-1]]
        names = [*suite, *(name for name in names if name not in (*suite, *scenarios.GROUPS))]
    draft.settings = replace(draft.settings, scenario_names=tuple(names))


def _resolve_drill_load(draft: SettingsDraft) -> None:
    """Choose the scenario that runs during an election drill from flags only, not the environment or settings file."""
    if not draft.traits.runs_fault_rounds or not (draft.given_as_flag("scenario") or draft.given_as_flag("locustfile")):
        return
    name, *others = draft.settings.scenario_names
    if others and draft.given_as_flag("locustfile"):
        raise UsageError("--locustfile: a drill takes one locustfile, without --scenario or --workload")
    if others:
        raise UsageError("--scenario: a drill takes one scenario or one --workload")
    own = {scenario.name: scenario for scenario in draft.settings.custom_scenarios}
    draft.settings = replace(draft.settings, workload_scenario=own.get(name) or scenarios.by_name(name))


def _resolve_cluster(draft: SettingsDraft) -> None:
    """Choose the demo or a cluster given by address, by source precedence. Raise UsageError if the sources tie."""
    if draft.traits.cluster_use is ClusterUse.SERVE:
        draft.settings = replace(draft.settings, demo=True)
        return
    if draft.traits.cluster_use is ClusterUse.THROUGH_MASTER:
        return  # for a worker, the nodes only limit where it may send
    if draft.traits.only_monitors and draft.settings.demo and not draft.given_as_flag("demo"):
        # A setting that was meant for benchmarks must not make a health check report on a demo cluster.
        draft.use_default("demo", draft.rank("demo"), f"{draft.settings.command} takes --demo only as a flag")
    if not draft.settings.demo:
        # Nodes from a source of higher rank mean another cluster than that of --host.
        if draft.settings.nodes is not None and Rank.DEFAULT is not draft.rank("host") < draft.rank("nodes"):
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
            draft.settings = replace(draft.settings, demo=False)
            draft.origins["demo"] = Origin(rival, f"{draft.source_label(name)} names a cluster", "false")
            return
    for name in ("nodes", "host"):
        draft.use_default(name, demo, "the demo cluster's own")


def with_url_schemes(settings: Settings) -> Settings:
    """Prefix ``HOST:PORT`` with https if any TLS setting or https endpoint is given, and otherwise with http."""
    has_tls_setting = any((settings.ca_file, settings.cert_file, settings.tls_server_name, settings.insecure))
    tls = has_tls_setting or any("https://" in text.lower() for text in (settings.host, settings.nodes or ""))
    return replace(
        settings,
        host=values.add_missing_url_schemes(settings.host, tls=tls),
        nodes=None if settings.nodes is None else values.add_missing_url_schemes(settings.nodes, tls=tls),
    )


def _check_demo_system_and_set_defaults(draft: SettingsDraft) -> None:
    # An experiment checks each side's own settings.
    if draft.settings.launch_spec is not None or draft.traits.launches_arguments:
        return
    draft.refuse_flags(["launch-env"], "{flag} needs --launch")
    if not (draft.settings.demo and draft.settings.system == ETCD.facts.name):
        draft.refuse_flags(["etcd"], "{flag} needs --demo and --system etcd")
        if draft.settings.demo and draft.settings.system not in (AUTO, CONFMAN.facts.name):
            draft.refuse_flags(
                ["system"], "a demo cluster is confman or etcd; for other systems, use --launch or name --nodes"
            )
            draft.use_default("system", draft.rank("demo"), "the demo cluster's own")
        return
    draft.settings = replace(draft.settings, demo_fsync=True)
    if draft.settings.demo_ports is None:
        draft.settings = replace(draft.settings, demo_ports=())  # the user's own etcd may be on the default ports


def _needs_relay(settings: Settings) -> bool:
    """Return whether a local cluster's peers must talk through the relay, a proxy between the nodes.

    The relay costs time, so it is used only to add latency (``--demo-rtt``) or if link faults may be injected. That
    must be known before the nodes start. A drill knows it from ``--fault``, and a headless run from ``--faults``. In
    the dashboard, the user can isolate a node at any time, so its cluster gets the relay unless commands cut the links.
    """
    if not can_relay(settings) or settings.demo_nodes == 1 or not (settings.demo or settings.traits.offers_every_run):
        return False
    if settings.demo_rtt_ms:
        return True
    if not FaultInjectionMethods.from_settings(settings, is_local_cluster=True).has_relay:
        return False
    if settings.traits.runs_fault_rounds:
        return fault_kind_of_drill(settings.fault).affects_links
    return settings.traits.offers_every_run and (
        not settings.headless or bool(settings.faults and has_link_faults(parse(settings.faults)))
    )


def _match_demo_ports_to_node_count(draft: SettingsDraft) -> None:
    ports = draft.settings.demo_ports
    count = draft.settings.demo_nodes
    if ports is not None and len(ports) in (0, count):
        return
    if ports is None or draft.rank("demo-ports") < draft.rank("demo-nodes"):
        # A standalone demo cluster is expected on the default ports; for a run, any ports will do.
        usual = tuple(6100 + 100 * number for number in range(count))
        draft.settings = replace(
            draft.settings, demo_ports=usual if draft.traits.cluster_use is ClusterUse.SERVE else None
        )
    elif draft.rank("demo-ports") > draft.rank("demo-nodes"):
        draft.settings = replace(draft.settings, demo_nodes=len(ports))
    else:
        raise UsageError(
            f"{draft.source_label('demo-ports')}: names {len(ports)} ports, but there are {count} demo nodes; "
            "name as many"
        )


def _resolve_series(draft: SettingsDraft) -> None:
    """Check the lists of users, rates or payloads, which are the steps of a series; only one of them may be a list.

    With ``--users 1,10,50``, both ``--step`` and ``--duration`` can give the length of a step. The setting with the
    higher rank applies, and ``--step`` if the ranks are equal; two flags are refused. So ``--step 5s`` overrides a
    ``duration`` in the settings file, by clearing ``duration_s``. With ``--count``, the duration is left as it is.
    """
    if draft.traits.refuses_series_as:
        _drop_series(draft)
    varied = [draft.source_label(parameter.name) for parameter in draft.settings.stepped_parameters]
    if not varied:
        return
    if len(varied) > 1:
        raise UsageError(f"{varied[0]} and {varied[1]} both name several values; a series changes only one of them")
    if draft.settings.user_steps:
        draft.settings = replace(draft.settings, users=None)
        if draft.settings.rate is not None:
            raise UsageError(
                f"{draft.source_label('users')} names several values and {draft.source_label('rate')} a rate, which "
                "fixes the throughput; give only one"
            )
    if draft.given_as_flag("step") and draft.given_as_flag("duration"):
        raise UsageError("--step and --duration both give the length of a step; leave one of the two out")
    if draft.settings.count is None and draft.rank("step") >= draft.rank("duration"):
        draft.settings = replace(draft.settings, duration_s=None)


def _drop_series(draft: SettingsDraft) -> None:
    """Ignore a series from the environment or the file, which is for other runs. Raise UsageError for one in a flag."""
    if draft.settings.payload_steps:
        draft.settings = replace(draft.settings, payload_given=False)
    taker = draft.traits.refuses_series_as
    for parameter in draft.settings.stepped_parameters:
        draft.refuse_flags([parameter.name], f"{{flag}}: {taker} takes one value; several make a series of runs")
        draft.set_value(parameter.name, parameter.default)


def _check_routing_conflicts(draft: SettingsDraft) -> None:
    routing = draft.settings.routing
    for name, nodes in (("reads", draft.settings.reads), ("writes", draft.settings.writes)):
        if routing not in (None, Routing.HEALTHY) and nodes not in (None, ReadRouting.ALL):
            raise UsageError(
                f"{draft.source_label('routing')} {routing} uses all nodes, so it can't be combined with "
                f"{draft.source_label(name)} {nodes}: give only one"
            )


def _resolve_seed_for_random_faults(draft: SettingsDraft) -> None:
    if not draft.traits.needs_seed and not (draft.settings.faults or "").startswith("random:"):
        draft.refuse_flags(["seed"], "{flag} is for random faults: it needs --faults random:N")
    elif draft.settings.seed is None:
        draft.settings = replace(draft.settings, seed=secrets.randbelow(1_000_000))


def _check_bench_flags(draft: SettingsDraft) -> None:
    """Refuse the flags that this mode of the main command has no use for. The command takes the flags of drills, sweeps
    and searches only because its dashboard can start those."""
    headless = draft.settings.headless
    results_only = draft.settings.results_only
    if draft.given_as_flag("json") and not (headless or results_only):
        raise UsageError("--json needs --headless, --results-only or the command drill or sweep")
    if draft.given_as_flag("report") and not headless:
        raise UsageError("--report needs --headless, drill or sweep; `confman-tui report ID` makes one of a saved run")
    if headless or results_only:
        draft.refuse_flags(
            _DRILL_FLAGS, "{flag} is for drills: the drill command, or the dashboard, where a key starts one"
        )
    if results_only:
        draft.refuse_flags(_RUN_FLAGS, "--results-only only shows saved results and runs nothing, so leave {flag} out")
    if headless and not draft.settings.stepped_parameters:
        draft.refuse_flags(["step"], "{flag} is the length of a step: it needs several --users, --rate or --payload")
    if headless:
        draft.refuse_flags(
            ["max-rate"], "{flag} limits a capacity search: it needs the command capacity, or the dashboard"
        )
        draft.refuse_flags(["entries"], "{flag} needs the command sweep, or the dashboard")


def _check_flag_dependencies(draft: SettingsDraft) -> None:
    settings = draft.settings
    if settings.has_planned_load and not settings.demo:
        draft.refuse_flags(_DEMO_FLAGS, "{flag} needs --demo")
    if settings.traits.cluster_use is ClusterUse.THROUGH_MASTER and settings.master is None:
        raise UsageError("a worker needs --master HOST:PORT, the address that its master names")
    if not (settings.workers or settings.expect_workers):
        draft.refuse_flags(["master-bind"], "{flag} needs --expect-workers (or --workers)")
    if settings.user and not settings.password:
        raise UsageError("--user needs a password: set CONFMAN_BENCH_PASSWORD, or password in the settings file")
    if settings.user and settings.system == CONFMAN.facts.name:
        raise UsageError("--user is for etcd; Confman takes an API key")
    if settings.key_file and not settings.cert_file:
        draft.refuse_flags(["key"], "{flag} needs --cert FILE, the certificate that it belongs to")
