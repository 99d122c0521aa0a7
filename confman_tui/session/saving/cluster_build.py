"""Sums up the builds and settings of the nodes' processes in the one `Build` that a run is saved with."""

from collections.abc import Collection

from confman_tui.observer.builds.files import short_hash
from confman_tui.observer.reader_messages import NodeBuild, ProcessSettings, SettingValue
from confman_tui.results.manifest import Build, NodeSettings


def cluster_build(builds: Collection[NodeBuild], until: float | None = None) -> Build | None:
    """Return what these processes ran ``until`` that time, or until now; None if nothing is known of it."""
    hashes = {build.hash for build in builds}
    is_outdated = any(build.is_outdated for build in builds)
    is_complete = all(build.is_complete for build in builds)
    if "" in hashes and not (is_outdated or is_complete):
        return None
    return Build(
        hashes=() if "" in hashes else tuple(sorted(hashes)),
        complete=is_complete,
        outdated=is_outdated,
        processes=tuple(sorted({build.identity for build in builds})),
        runtime_hash=_common_hash({build.runtime_hash for build in builds}),
        settings=_common_settings(builds, until),
    )


def _common_hash(hashes: set[str]) -> str:
    """Return the nodes' one hash, or a hash of their different ones; empty if that of any node is unknown."""
    if "" in hashes:
        return ""
    return min(hashes) if len(hashes) == 1 else short_hash(sorted(hashes))


def _common_settings(builds: Collection[NodeBuild], until: float | None) -> NodeSettings | None:
    of_nodes: list[ProcessSettings] = []
    for build in builds:
        changed_at = build.settings_changed_at
        has_changed = changed_at is not None and (until is None or changed_at < until)
        if build.settings is None or has_changed:
            return None
        of_nodes.append(build.settings)

    names = sorted({name for settings in of_nodes for name, _ in settings.values})
    name_by_key = {name.lower(): name for name in names}
    values_of_nodes = [{name.lower(): value for name, value in settings.values} for settings in of_nodes]
    values: dict[str, SettingValue | None] = {}
    for key, name in name_by_key.items():
        found = [of_node.get(key) for of_node in values_of_nodes]
        is_common = len(set(map(repr, found))) == 1  # to a set, 1 and True are the same
        values[name] = found[0] if is_common else None
    return NodeSettings(values=values, hash=_common_hash({settings.hash for settings in of_nodes}))
