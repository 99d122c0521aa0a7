"""From which nodes keys are read back."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from confman_tui.history.write_verdict import UnreadNode
from confman_tui.session.cluster_access.read_sources import sources_without
from tests.support.health import URLS, view_of

A, B, C = URLS[:3]
EACH_COPY = SimpleNamespace(reads_leader_only=False)


def unread(*nodes):
    return tuple(UnreadNode(node, "down") for node in nodes)


def test_an_absent_node_is_not_read_but_counts_for_the_majority():
    sources = sources_without(unread(C), view_of("Lfx"), EACH_COPY)
    assert (sources.nodes, sources.node_count, sources.unreadable_members) == ([A, B], 3, [])


def test_learners_and_members_without_an_endpoint_are_named_as_unreadable():
    sources = sources_without((), view_of("Lfl?"), EACH_COPY)
    assert sources.nodes == [A, B]
    assert [member.name for member in sources.unreadable_members] == ["n3", "n4"]


@pytest.mark.parametrize(("absent", "read"), [((), [A, B]), ((A,), [B]), ((A, B), [C])])
def test_a_proxy_is_read_only_if_no_server_can_be(absent, read):
    view = view_of("Lff")
    with_proxy = replace(view, known_membership=replace(view.membership, proxies=(C,)))
    assert sources_without(unread(*absent), with_proxy, EACH_COPY).nodes == read


def test_only_the_leader_counts_where_followers_serve_no_reads():
    sources = sources_without(unread(C), view_of("fLx"), SimpleNamespace(reads_leader_only=True))
    assert (sources.nodes, sources.node_count) == ([B], 1)
