"""Checks a command's settings against this machine and the features, before any cluster is touched."""

from confman_tui.core import errors
from confman_tui.core.machine.local_limits import check_can_start_threads
from confman_tui.core.text.numbers import counted
from confman_tui.feature import features
from confman_tui.settings import ResolvedSettings, Settings
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.options.cluster import AUTO
from confman_tui.systems import SYSTEMS
from confman_tui.systems.launch import LaunchKind, LaunchSpec
from confman_tui.systems.registry import reference

_THREADS_PER_SESSION, _THREADS_PER_CHILD_PROCESS = 16, 3
"""Threads (a process counts as one) that a session needs, and that each worker or demo node adds."""


def check_settings(resolved: ResolvedSettings) -> None:
    """Check the TLS files, thresholds, faults and features before a cluster is touched; raises UsageError."""
    settings = resolved.settings
    if settings.ca_file is not None or settings.cert_file is not None:
        from confman_tui.clients.tls import TlsOptions

        TlsOptions.of(settings).check()
    check_thresholds(resolved)
    if settings.lose_unsynced:
        from confman_tui.core.machine.unsynced import why_unsynced_data_is_unknown

        if why := why_unsynced_data_is_unknown():
            raise errors.UsageError(f"--lose-unsynced needs TMPDIR on a file system such as ext4: {why}")
    if settings.launch_spec is not None and settings.launch_spec.kind is LaunchKind.CONFMAN:
        _check_members_of_build(settings.launch_spec, settings.demo_nodes)
    if settings.system != AUTO and settings.traits.needs_cluster:
        SYSTEMS[reference(settings.system, dict(settings.system_options))]  # loads a plug-in
    if settings.faults is not None or (
        settings.traits.injects_faults and FaultInjectionMethods.from_settings(settings).commands
    ):
        from confman_tui.session.running.fault_plan import check_faults

        check_faults(settings)
    for feature in features():
        feature.check_settings(settings)


def _check_members_of_build(spec: LaunchSpec, nodes: int) -> None:
    """Our variables replace only the first members of a build's own list. Any further one may be a node of the user's,
    which the launched nodes would then ask for its vote."""
    from confman_tui.observer.builds.dotnet_config import BASE_FILE, read_config

    try:
        members = [name for name in read_config(spec.source / BASE_FILE) if name.startswith("members:")]
    except OSError, ValueError:
        return  # the nodes say what is wrong with the file
    if not {f"members:{index}" for index in range(nodes)}.issuperset(members):
        raise errors.UsageError(
            f"--launch {spec.name}: its {BASE_FILE} has {len(members)} members, so {counted(nodes, 'node')} would "
            f"contact another cluster; remove them from the file, or give --demo-nodes {len(members)}"
        )


def check_threads_for(settings: Settings) -> None:
    check_can_start_threads(
        _THREADS_PER_SESSION + _THREADS_PER_CHILD_PROCESS * (settings.workers + settings.demo * settings.demo_nodes)
    )


def check_thresholds(resolved: ResolvedSettings) -> None:
    if resolved.settings.thresholds and resolved.settings.traits.checks_thresholds:
        from confman_tui.results.thresholds.selection import validate_thresholds

        validate_thresholds(resolved)
