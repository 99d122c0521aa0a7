"""The tiers' sizes, and whose a namespace is."""

import pytest

from confman_tui.core.tiers import (
    TIERS,
    is_benchmark_namespace,
    is_of_tier,
    namespaces_of,
    owner_namespace,
    split_tier_prefix,
)


def test_the_tiers_are_those_of_the_suite():
    assert {name: (tier.namespaces, tier.keys_per_namespace, tier.value_bytes) for name, tier in TIERS.items()} == {
        "small": (5, 20, None),
        "large": (20, 50, None),
        "xlarge": (20, 500, None),
        "large-1mb": (10, 50, 1_024_000),
    }
    assert namespaces_of(TIERS["small"])[0] == "bench-small-000"
    assert len(namespaces_of(TIERS["xlarge"])) == 20


@pytest.mark.parametrize(
    "name",
    [
        "bench-small-000",
        "bench-xlarge-019",
        "bench-large-owner",
        "bench-large-1mb-009",
        "bench-probe",
        "bench-registers",
    ],
)
def test_our_namespaces_are_known_by_their_whole_name(name):
    assert is_benchmark_namespace(name)
    for other in (name + "0", "x" + name, name + "\n", name.upper(), name.replace("bench", "branch")):
        assert not is_benchmark_namespace(other)


@pytest.mark.parametrize("name", ["bench-mine", "bench-small-1", "bench-small-٠٠٠", "bench-tiny-000", "bench-", "prod"])
def test_others_namespaces_are_not_ours(name):
    assert not is_benchmark_namespace(name)


def test_a_namespace_belongs_to_one_tier():
    for name, tier in TIERS.items():
        for namespace in (*namespaces_of(tier), owner_namespace(name)):
            assert [known for known in TIERS if is_of_tier(namespace, known)] == [name]


@pytest.mark.parametrize(
    ("name", "cut"),
    [
        ("large-write-1u", ("large", "write-1u")),
        ("large-1mb-write-1u", ("large-1mb", "write-1u")),
        ("xlarge-1mb", ("xlarge", "1mb")),
        ("large", None),
        ("huge-write-1u", None),
    ],
)
def test_a_name_is_cut_behind_the_longest_tier_that_it_begins_with(name, cut):
    assert split_tier_prefix(name) == cut
