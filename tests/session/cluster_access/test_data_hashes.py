"""Which members' data hashes are requested, and which of them may be compared."""

import json
from types import SimpleNamespace

import pytest

from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.session.cluster_access.data_hashes import compare_and_describe, with_data_compared
from confman_tui.systems import ETCD
from confman_tui.systems.interface import Meaning, ResponseOutcome
from confman_tui.systems.vitals import HealthLimits, Vitals
from tests.support.health import URLS, poll_of, view_of

MB = 1024**2


class ThreeMembers:
    """etcd members whose hash is the hashed revision, plus the member's ``damage``."""

    system = ETCD

    def __init__(self, *, revisions=(9, 9, 9), compacted=(0, 0, 0), damage=(0, 0, 0), db_bytes=MB):
        self.revisions = revisions
        self.compacted = compacted
        self.damage = damage
        self.requests = 0
        self.data_client = self
        self.tracker = HealthTracker(HealthLimits())
        self.found_right = []
        health = SimpleNamespace(tracker=self.tracker, record_data_check=self.record_data_check)
        self.monitor = SimpleNamespace(view=view_of("Lff"), health=health)
        for place, size in enumerate((MB, db_bytes, MB)):
            self.tracker.record_poll(poll_of(place, Vitals(db_bytes=size)))

    def record_data_check(self, view, *, right, differing):
        self.found_right += right

    async def invoke(self, url, request, max_bytes):
        self.requests += 1
        place = URLS.index(url)
        revision = int(json.loads(request.body)["revision"]) or self.revisions[place]
        body = {
            "hash": revision + self.damage[place],
            "compact_revision": self.compacted[place],
            "header": {"revision": self.revisions[place]},
        }
        return SimpleNamespace(outcome=ResponseOutcome(Meaning.DONE, False), body=json.dumps(body).encode())

    async def compared(self, *, user_requested=False):
        return await with_data_compared(self, self.tracker.assess(self.monitor.view), user_requested=user_requested)


@pytest.mark.parametrize(
    ("db_bytes", "user_requested", "requests"), [(100 * MB - 1, False, 3), (100 * MB, False, 0), (100 * MB, True, 3)]
)
async def test_a_database_of_100_mb_is_hashed_only_on_request(db_bytes, user_requested, requests):
    members = ThreeMembers(db_bytes=db_bytes)
    health = await members.compared(user_requested=user_requested)
    assert members.requests == requests
    assert bool(health.data_not_compared) is (requests == 0)


@pytest.mark.parametrize(
    ("state", "differs", "left_out"),
    [
        pytest.param({}, False, "", id="equal"),
        pytest.param({"damage": (0, 0, 100)}, True, "", id="damaged"),
        pytest.param({"revisions": (9, 7, 8)}, False, "", id="one is behind"),
        pytest.param({"revisions": (9, 7, 8), "damage": (100, 0, 0)}, True, "", id="damaged and ahead"),
        pytest.param({"compacted": (2, 5, 5), "damage": (100, 0, 0)}, False, "n1", id="compacted otherwise"),
        pytest.param({"compacted": (1, 2, 3)}, False, "n1, n2, n3", id="no two are compacted alike"),
        pytest.param({"revisions": (9, 7, 7), "compacted": (7, 7, 7)}, False, "n1", id="a stored hash"),
    ],
)
async def test_only_new_hashes_of_the_same_revisions_are_compared(state, differs, left_out):
    health = await ThreeMembers(**state).compared()
    assert bool(health.contradictions) is differs
    assert health.data_not_compared.removeprefix("data hashes of ").partition(" (")[0] == left_out


@pytest.mark.parametrize(("compacted", "still_differs"), [((0, 0, 0), False), ((0, 0, 5), True)])
async def test_a_difference_stays_until_that_member_is_compared_again(compacted, still_differs):
    members = ThreeMembers(damage=(0, 0, 100))
    assert (await compare_and_describe(members)).endswith("differ")
    members.damage = (0, 0, 0)
    members.compacted = compacted
    await compare_and_describe(members)
    assert bool(members.tracker.assess(members.monitor.view).contradictions) is still_differs
    assert (URLS[2] in members.found_right) is not still_differs
