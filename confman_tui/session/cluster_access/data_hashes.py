"""Compares hashes of the members' data, for `status`, the members dialog and before the first write.

An etcd member can hash its keys up to a *revision*, the number that rises with each change of the data. Two hashes are
comparable only if they cover the same revisions: both members must hash up to the same revision, and must have
compacted (dropped old versions of keys) up to the same revision. If comparable hashes differ, the data has diverged.
"""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from confman_tui.clients.bounds import MAX_HEALTH_BYTES
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.core.errors import ClusterError
from confman_tui.core.text.numbers import clock_time
from confman_tui.session.cluster_access.monitored_cluster import MonitoredCluster
from confman_tui.systems.interface import Meaning
from confman_tui.systems.signs import DataHash, HashResponse, signs_of

MAX_AUTO_HASH_BYTES: Final = 100 * 1024 * 1024
"""Hashing makes a member read its whole database, so larger databases need ``--compare-data``."""
_LATEST_REVISION: Final = 0


async def with_data_compared(
    cluster: MonitoredCluster, health: ClusterHealth, *, user_requested: bool
) -> ClusterHealth:
    """Compare the members' data hashes and return the new health, with the reason for anything not compared.

    Nothing is hashed if the system has no hashes, if there is only one member, or if the members contradict each other
    already. Unless ``user_requested``, nothing is hashed either if any member's database has 100 MB or more.

    Otherwise each working voter with an endpoint is asked. A voter whose hash is missing or not comparable is named in
    ``data_not_compared``, so that it does not pass for equal. Example: n1 has compacted up to revision 2, and n2 and n3
    up to revision 5. Only n2 and n3 are compared, and the health names "data hashes of n1" as not compared.
    """
    signs = signs_of(cluster.system)
    tracker = cluster.monitor.health.tracker
    if signs is None or signs.data_hash is None:
        return replace(
            health, data_not_compared=(f"data ({cluster.system.facts.title} has no hashes)" if user_requested else "")
        )
    if len(health.members) < 2 or health.contradictions:
        return health
    if not user_requested and any((member.db_bytes or 0) >= MAX_AUTO_HASH_BYTES for member in health.members):
        return replace(health, data_not_compared="data hashes (the database has 100 MB or more: use --compare-data)")
    urls = {
        member.name: member.endpoint for member in health.members if member.endpoint and member.works and member.voter
    }
    responses = await _hashes_at_one_revision(cluster, signs.data_hash, list(urls.values()))
    compared = _comparable_hashes(dict(zip(urls, responses, strict=True)))
    tracker.record_hashes(compared)
    left_out = ", ".join(member.name for member in health.members if member.voter and member.name not in compared)
    why = next((f" ({response})" for response in responses if isinstance(response, str)), "")
    return replace(
        tracker.assess(cluster.monitor.view), data_not_compared=left_out and f"data hashes of {left_out}{why}"
    )


def _comparable_hashes(responses: Mapping[str, HashResponse | str]) -> dict[str, int]:
    """Return the hashes of the largest group of two or more members that have compacted the same revisions."""
    hashes = {name: found for name, found in responses.items() if isinstance(found, HashResponse)}
    compacted = [one.compacted for one in hashes.values()]
    usual = max(compacted, key=compacted.count, default=0)
    return {name: one.value for name, one in hashes.items() if one.compacted == usual and compacted.count(usual) > 1}


async def compare_and_publish_result(cluster: MonitoredCluster) -> None:
    """Compare the hashes, and put the progress and then the result as text into the cluster's health report."""
    monitor = cluster.monitor
    tracker = cluster.monitor.health.tracker
    signs = signs_of(cluster.system)
    if signs is None or signs.data_hash is None:
        tracker.hash_comparison_text = (
            f"{cluster.system.facts.title} has no data hashes, so the data can't be compared."
        )
    else:
        tracker.hash_comparison_text = "Comparing the data hashes…"
        monitor.health.refresh(monitor.view)
        result = await compare_and_describe(cluster)
        tracker.hash_comparison_text = f"At {clock_time(monitor.view.at)}, {result}."
    monitor.health.refresh(monitor.view)


async def compare_and_describe(cluster: MonitoredCluster) -> str:
    """Compare the hashes and describe the result. A difference found earlier stays recorded until the members concerned
    agree or leave the cluster."""
    tracker = cluster.monitor.health.tracker
    agreement = tracker.agreement
    # A member whose data has diverged does not count as working, and would be left out.
    earlier = agreement.hashes
    agreement.hashes = {}
    health = tracker.assess(cluster.monitor.view)
    agreement.hashes = earlier = {
        member.name: earlier[member.name] for member in health.members if member.name in earlier
    }
    if health.contradictions or len(health.members) < 2:
        why = "the members contradict each other already" if health.contradictions else "there is only one member"
        return f"no data hashes were compared: {why}"
    missing = (await with_data_compared(cluster, health, user_requested=True)).data_not_compared
    hashes = agreement.hashes
    differ = len(set(hashes.values())) > 1
    if not differ and len(set(earlier.values())) > 1 and not earlier.keys() <= hashes.keys():
        agreement.hashes = earlier
    if not differ:
        equal = [member.endpoint for member in health.members if member.endpoint and member.name in hashes]
        cluster.monitor.health.record_data_check(cluster.monitor.view, right=equal, differing=())
    compared = f"the data hashes of {', '.join(hashes)} {'differ' if differ else 'are equal'}" if hashes else ""
    return "; ".join(filter(None, (compared, missing and f"not compared: {missing}")))


async def _hashes_at_one_revision(
    cluster: MonitoredCluster, data_hash: DataHash, urls: Sequence[str]
) -> list[HashResponse | str]:
    """Return each member's newly computed hash, or an error message.

    Only a hash of the latest revision is certain to be new: for the revision of its last compaction, etcd returns the
    hash that it stored then. So each member first hashes its own latest revision, and only the members that are ahead
    are asked again. If n1, n2 and n3 are at revisions 9, 7 and 8, then n1 and n3 hash once more, up to revision 7.
    """
    latest = await asyncio.gather(*(_request_data_hash(cluster, data_hash, url, _LATEST_REVISION) for url in urls))
    revision = min((response.latest_revision for response in latest if isinstance(response, HashResponse)), default=0)

    async def at_revision(url: str, first: HashResponse | str) -> HashResponse | str:
        if isinstance(first, str) or first.latest_revision == revision:
            return first
        if first.compacted >= revision:
            return "it has compacted the others' latest revision"
        return await _request_data_hash(cluster, data_hash, url, revision)

    return await asyncio.gather(*map(at_revision, urls, latest, strict=False))


async def _request_data_hash(
    cluster: MonitoredCluster, data_hash: DataHash, url: str, revision: int
) -> HashResponse | str:
    """Return a member's hash, or an error message."""
    try:
        response = await cluster.data_client.invoke(url, data_hash.request(revision), MAX_HEALTH_BYTES)
        if response.outcome.meaning is not Meaning.DONE:
            return response.outcome.text or f"HTTP {response.status}"
        return data_hash.parse(response.body)
    except ClusterError as error:
        return str(error)
    except ValueError, KeyError, TypeError:
        return "malformed response"
