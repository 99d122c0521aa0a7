"""How much of a cluster's quota may be filled."""

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.systems.vitals import Vitals
from confman_tui.workloads.data.space import QuotaSpace, stored_bytes

GB = 1024**3


def node(quota, size, in_use=None):
    return Vitals(quota_bytes=quota, db_bytes=size, db_in_use_bytes=in_use)


@pytest.mark.parametrize(
    ("nodes", "free_bytes", "is_assumed"),
    [
        pytest.param([node(1000, 100)], 850, False, id="95 % of the quota"),
        pytest.param([node(1000, 0)], 950, False, id="empty"),
        pytest.param([node(1000, 100), node(1000, 700), node(1000, 200)], 250, False, id="the fullest node"),
        pytest.param([node(9000, 700), node(1000, 100)], 850, False, id="each node's own quota"),
        pytest.param([node(9000, 0), node(1000, 0), node(None, 700)], 250, False, id="else the smallest"),
        pytest.param([node(1000, 700, in_use=100)], 250, False, id="the whole file counts"),
        pytest.param([node(1000, 100, in_use=700)], 250, False, id="the file's size lags"),
        pytest.param([node(1000, 100), node(1000, 990)], 0, False, id="full"),
        pytest.param([node(-1, 100)], None, False, id="a negative quota is none"),
        pytest.param([node(None, None)], None, False, id="a system without a quota"),
        pytest.param([node(None, GB)], int(0.9 * GB), True, id="2 GB are assumed"),
        pytest.param([node(None, 2 * GB + 1)], None, True, id="larger than the assumed quota"),
        pytest.param([node(20 * GB, 3 * GB)], 16 * GB, False, id="large, with a known quota"),
    ],
)
def test_the_free_space_is_what_the_fullest_node_has_left(nodes, free_bytes, is_assumed):
    space = QuotaSpace.from_vitals(nodes)
    assert (space.free_bytes, space.quota_assumed) == (free_bytes, is_assumed)


@pytest.mark.parametrize(("limit", "size", "free"), [(950, 600, 350), (950, 999, 0), (None, 600, None)])
def test_a_polled_size_changes_the_free_space_only_under_a_limit(limit, size, free):
    assert QuotaSpace(limit, limit).with_db_size(size).free_bytes == free


@pytest.mark.parametrize(("value_bytes", "unused_bytes"), [(100, 100), (4096, 4096), (1_000_000, 4096)])
def test_a_write_takes_its_value_its_key_and_at_most_one_unused_page(value_bytes, unused_bytes):
    assert stored_bytes(10, value_bytes) == 10 * (value_bytes + 200 + unused_bytes)


def test_writes_fit_up_to_the_last_free_byte():
    space = QuotaSpace(free_bytes=stored_bytes(10, 1024))
    assert space.fits(10, 1024)
    space.check_bytes("seeding", stored_bytes(10, 1024))
    assert not space.fits(11, 1024)
    with pytest.raises(UsageError, match="seeding would take"):
        space.check_bytes("seeding", stored_bytes(11, 1024))


def test_nothing_fits_into_a_full_cluster_and_everything_without_a_quota():
    assert QuotaSpace().fits(10**9, 1024)
    QuotaSpace().check_bytes("seeding", 10**12)
    assert not QuotaSpace(free_bytes=0).fits(1, 1)
    with pytest.raises(UsageError):
        QuotaSpace(free_bytes=0).check_bytes("seeding", 1)


@pytest.mark.parametrize(("size", "advice"), [(850, "or defragment it"), (851, "or compact its history")])
def test_defragmenting_is_advised_only_if_it_frees_enough(size, advice):
    with pytest.raises(UsageError, match=advice):
        QuotaSpace.from_vitals([node(1000, 700, in_use=100)]).check_bytes("seeding", size)


@pytest.mark.parametrize(("used", "allowed"), [(0, 800), (700, 100), (795, 10), (860, 10), (945, 5), (990, 0)])
def test_without_a_confirmation_the_database_stays_below_80_percent_or_grows_by_one(used, allowed):
    space = QuotaSpace(limit_bytes=950).with_db_size(used)
    assert space.unconfirmed_bytes == pytest.approx(allowed)
