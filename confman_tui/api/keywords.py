"""The keywords of the API's calls, so that a type checker finds a misspelling. Each is a flag, with ``_`` for ``-``."""

import os
from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import TypedDict

Scalar = str | int | float | timedelta | os.PathLike[str]
FlagValue = Scalar | Iterable[Scalar] | Mapping[str, Scalar] | None
"""True or False for a switch, a list for several values, a mapping for ``KEY=VALUE`` pairs; None is the default."""


class _CommonKeywords(TypedDict, total=False):
    """Keywords of every command on a cluster."""

    discover: bool | None
    api_key: FlagValue
    protocol: FlagValue
    user: FlagValue
    password: FlagValue
    cert: FlagValue
    key: FlagValue
    ca_file: FlagValue
    cacert: FlagValue
    tls_server_name: FlagValue
    insecure: bool | None
    wait: FlagValue
    poll_timeout: FlagValue
    no_metrics: bool | None
    json: bool | None
    config: FlagValue


class _LoadKeywords(_CommonKeywords, total=False):
    """Keywords of every command that makes load."""

    consistency: FlagValue
    max_connections: FlagValue
    request_timeout: FlagValue
    poll: FlagValue
    poll_alert: FlagValue
    probe: FlagValue
    logs: FlagValue
    log_cmd: FlagValue
    scenario: FlagValue
    workload: FlagValue
    users: FlagValue
    rate: FlagValue
    writes: FlagValue
    routing: FlagValue
    keepalive: FlagValue
    payload: FlagValue
    payload_kind: FlagValue
    tier: FlagValue
    no_cleanup: bool | None
    threshold: FlagValue
    strict: bool | None
    verify: FlagValue
    late: FlagValue
    check_values: FlagValue
    check_reads: FlagValue
    register_reads: FlagValue
    register_writes: FlagValue
    workers: FlagValue
    expect_workers: FlagValue
    master_bind: FlagValue
    worker_token: FlagValue
    output_dir: FlagValue
    label: FlagValue
    report: FlagValue
    listen: FlagValue
    verbose: bool | None
    yes: bool | None
    headless: bool | None
    theme: FlagValue


class _RunAndDrillKeywords(_LoadKeywords, total=False):
    """Keywords that a capacity search does not take."""

    locustfile: FlagValue
    locust_args: FlagValue
    full_history: bool | None
    allow_faults: bool | None
    fault_cmd: FlagValue
    kill_cmd: FlagValue
    stop_cmd: FlagValue
    restart_cmd: FlagValue
    pause_cmd: FlagValue
    resume_cmd: FlagValue
    isolate_cmd: FlagValue
    partition_cmd: FlagValue
    heal_cmd: FlagValue
    rounds: FlagValue
    fault: FlagValue
    max_unavailable: FlagValue


class _RunAndCapacityKeywords(_LoadKeywords, total=False):
    """Keywords that a drill does not take."""

    warmup: FlagValue
    reads: FlagValue
    repeat: FlagValue
    max_rate: FlagValue
    step: FlagValue
    namespace: FlagValue
    read_only: bool | None


class StatusKeywords(_CommonKeywords, total=False):
    """The keywords of `Cluster.status`."""

    compare_data: bool | None


class RunKeywords(_RunAndDrillKeywords, _RunAndCapacityKeywords, total=False):
    """The keywords of `Cluster.run`."""

    duration: FlagValue
    count: FlagValue
    entries: FlagValue
    fresh: bool | None
    faults: FlagValue
    no_quorum_guard: bool | None
    as_trial: bool | None
    seed: FlagValue


class DrillKeywords(_RunAndDrillKeywords, total=False):
    """The keywords of `Cluster.drill`."""


class CapacityKeywords(_RunAndCapacityKeywords, total=False):
    """The keywords of `Cluster.capacity`."""


class ClusterKeywords(StatusKeywords, RunKeywords, DrillKeywords, CapacityKeywords, total=False):
    """The keywords of `demo`, `launch` and `connect`: those that describe the cluster, and those of its commands."""

    host: FlagValue
    nodes: FlagValue
    endpoints: FlagValue
    system: FlagValue
    system_option: FlagValue
    from_env: bool | None
    demo: bool | None
    launch: FlagValue
    launch_env: FlagValue
    etcd: FlagValue
    demo_nodes: FlagValue
    demo_ports: FlagValue
    demo_election_timeout: FlagValue
    demo_heartbeat: FlagValue
    demo_rtt: FlagValue
    demo_data: FlagValue
    demo_fsync: bool | None
    lose_unsynced: bool | None
    context: FlagValue


class _RunnerKeywords(TypedDict, total=False):
    """Keywords of the commands that start their own clusters."""

    api_key: FlagValue
    system: FlagValue
    protocol: FlagValue
    consistency: FlagValue
    wait: FlagValue
    request_timeout: FlagValue
    check_reads: FlagValue
    output_dir: FlagValue
    label: FlagValue
    report: FlagValue
    listen: FlagValue
    json: bool | None
    headless: bool | None
    theme: FlagValue
    demo: bool | None
    launch_env: FlagValue
    etcd: FlagValue
    demo_nodes: FlagValue
    demo_election_timeout: FlagValue
    demo_heartbeat: FlagValue
    demo_rtt: FlagValue
    demo_fsync: bool | None
    lose_unsynced: bool | None
    config: FlagValue
    context: FlagValue


class ExperimentKeywords(_RunnerKeywords, total=False):
    """The keywords of `ab`."""

    poll: FlagValue
    probe: FlagValue
    no_metrics: bool | None
    scenario: FlagValue
    workload: FlagValue
    locustfile: FlagValue
    locust_args: FlagValue
    users: FlagValue
    rate: FlagValue
    duration: FlagValue
    count: FlagValue
    warmup: FlagValue
    reads: FlagValue
    writes: FlagValue
    routing: FlagValue
    keepalive: FlagValue
    payload: FlagValue
    payload_kind: FlagValue
    tier: FlagValue
    vary: FlagValue
    pairs: FlagValue
    threshold: FlagValue
    strict: bool | None
    verify: FlagValue
    late: FlagValue
    check_values: FlagValue
    workers: FlagValue
    fail_on: FlagValue
    fault: FlagValue
    max_unavailable: FlagValue
    yes: bool | None


class HuntKeywords(_RunnerKeywords, total=False):
    """The keywords of `hunt`. ``for_`` is ``--for``."""

    system_option: FlagValue
    poll_timeout: FlagValue
    pattern: FlagValue
    skip: FlagValue
    keep_going: bool | None
    shrink_for: FlagValue
    verbose: bool | None
    launch: FlagValue
    seed: FlagValue
    for_: FlagValue
