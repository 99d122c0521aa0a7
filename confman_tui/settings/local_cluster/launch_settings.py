"""Derives the settings of a launched cluster. It is run like the demo cluster, so ``--launch`` also sets ``demo``.

The "relay" is this program's proxy between the nodes, which delays or cuts their traffic for ``--demo-rtt`` and link
faults. A launch has one only if it starts etcd, or if its file routes the nodes' traffic through the relay.
"""

from dataclasses import replace

from confman_tui.core.errors import UsageError
from confman_tui.settings.faults.injection import LINK_COMMAND_KINDS
from confman_tui.settings.faults.relay_advice import missing_relay_text
from confman_tui.settings.options.cluster import AUTO
from confman_tui.settings.sources.origins import Origin, Rank, SettingsDraft
from confman_tui.systems.launch import LaunchKind
from confman_tui.systems.placeholders import supports_relay

_DEMO_ONLY = ("etcd", "demo-data", "demo-fsync")
_TIMING = ("demo-election-timeout", "demo-heartbeat")


def resolve_launch(draft: SettingsDraft) -> None:
    """Load ``--launch``, and set the system and node count that it implies. Raises UsageError."""
    if draft.settings.launch is None:
        return
    from confman_tui.settings.local_cluster.launch_file import load_launch  # slow to import

    spec = load_launch(draft.settings.launch, dict(draft.settings.launch_env))
    for name in ("nodes", "host"):
        if draft.given_as_flag(name):
            raise UsageError(f"--launch starts its own cluster, so --{name} can't be given with it; leave one out")
    for name in _DEMO_ONLY if spec.kind is LaunchKind.ETCD else (*_DEMO_ONLY, *_TIMING):
        if draft.given_as_flag(name):
            raise UsageError(f"--{name} is for the demo cluster; set up launched nodes by their file or --launch-env")
        if name != "demo-fsync":  # that one needs no reset, because it is switched off below
            draft.use_default(name, Rank.DEFAULT, "not for --launch")
    for name in (f"{kind}-cmd" for kind in LINK_COMMAND_KINDS):
        if not draft.given_as_flag(name):  # that of a settings file or variable is for another cluster
            draft.use_default(name, Rank.DEFAULT, "only a flag applies to --launch")
    if not supports_relay(spec):
        if draft.given_as_flag("demo-rtt") and draft.settings.demo_rtt_ms:
            raise UsageError(f"--demo-rtt needs {missing_relay_text(spec.system, spec.name)}")
        draft.use_default("demo-rtt", Rank.DEFAULT, "not for a launch without a relay")
    if draft.given_as_flag("system") and draft.settings.system not in (AUTO, spec.system):
        raise UsageError(f"--launch {spec.name} says which system it starts; leave --system out")
    draft.settings = replace(draft.settings, launch_spec=spec, demo=True, demo_fsync=False, system=spec.system)
    draft.origins["demo"] = Origin(Rank.FLAG, "--launch", "true")
    draft.origins["system"] = Origin(Rank.FLAG, "--launch", spec.system)
    if spec.nodes is not None and not draft.given_as_flag("demo-nodes"):
        draft.settings = replace(draft.settings, demo_nodes=spec.nodes)
        # A launch file has no `Rank` of its own. It borrows one below the flags', so that the number of ports in
        # --demo-ports can still override the file's node count.
        draft.origins["demo-nodes"] = Origin(Rank.ENVIRONMENT, str(spec.source), str(spec.nodes))
    if not draft.given_as_flag("demo-ports"):
        draft.settings = replace(draft.settings, demo_ports=())
        draft.origins["demo-ports"] = Origin(Rank.DEFAULT, "default of --launch", "auto")
