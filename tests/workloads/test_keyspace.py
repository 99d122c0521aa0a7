"""A workload's keys, and the workloads that are refused."""

import random
from collections import Counter

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.core.tiers import is_benchmark_namespace, is_of_tier, workload_namespaces
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.settings.workload import Distribution
from confman_tui.settings.workload_file import parse_workload
from confman_tui.systems import SYSTEMS
from confman_tui.workloads.compatibility import check_workload
from confman_tui.workloads.keyspace import KeySpace, key_chooser


@pytest.mark.parametrize(("distribution", "exponent"), [(Distribution.UNIFORM, 0), (Distribution.ZIPFIAN, 0.99)])
def test_keys_are_drawn_by_their_distribution(monkeypatch, distribution, exponent):
    monkeypatch.setattr(random, "random", random.Random(1).random)
    choose, weights = key_chooser(10, distribution), [rank**-exponent for rank in range(1, 11)]
    drawn = Counter(choose() for _ in range(50_000))
    assert drawn == pytest.approx({key: 50_000 * weights[key] / sum(weights) for key in range(10)}, rel=0.1)


def test_keys_are_ours_and_belong_to_one_run():
    names = workload_namespaces("small")
    space, other = KeySpace(names, "abcdef", 30, listed_count=4), KeySpace(names, "abcde0", 30)
    keys = set(map(space.key, range(30)))
    assert Counter(namespace for namespace, _ in keys) == {names.items: 26, names.listed: 4}
    assert all(space.contains(*key) and not other.contains(*key) for key in keys)
    assert not space.contains(*space.key(30))
    assert all(is_benchmark_namespace(name) and is_of_tier(name, "small") for name in names)


@pytest.mark.parametrize(
    ("system", "operation", "size", "kind", "words"),
    [
        ("confman", "cas", "1KB", "random", "needs cas, but Confman's API has no such operation"),
        ("etcd", "list", "33KB", "random", "at most 32 KB"),
        ("etcd", "overwrite", "8", "random", "at least 16 bytes"),
        ("etcd", "overwrite", "1KB", "same", "--payload-kind same"),
        ("etcd", "get", "1MB", "random", "the limit is 512 MB"),
    ],
)
def test_what_cannot_run_or_be_verified_is_refused(system, operation, size, kind, words):
    workload = parse_workload({"operations": {operation: 1}, "value_size": size}, "w").workload
    with pytest.raises(UsageError, match=words):
        check_workload("w", workload, SYSTEMS[system], 1024, PayloadKind(kind))
