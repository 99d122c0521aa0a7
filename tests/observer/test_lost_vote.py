"""A Consul server without a vote is a learner, unless it was seen to have one."""

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import Poll
from confman_tui.observer.member_tracker import MemberTracker
from confman_tui.systems.interface import Access
from confman_tui.systems.members import RaftMember


async def test_only_a_former_voter_is_not_ready():
    members = (
        RaftMember("a", "a", "a:1", True, endpoint="http://a"),
        RaftMember("b", "b", "b:1", False, endpoint="http://b"),
    )
    async with ClusterClient("", access=Access("consul")) as client:
        watch = MemberTracker(Membership(("http://a", "http://b"), members, reported=True), client, print, float)

        def screened(name, learner):
            poll = Poll(f"http://{name}", 0, 0, PollKind.ANSWER, ready=True, own_name=f"{name}:1", learner=learner)
            poll = watch.filter_poll(poll)
            return poll.ready, poll.learner

        assert screened("a", learner=True) == (False, False)
        assert screened("b", learner=True) == (True, True)
        assert screened("b", learner=False) == (True, False)
        assert screened("b", learner=True) == (False, False)
