"""Without credentials, real Consul servers of one cluster are told from another cluster and from a closed port."""

import pytest

from confman_tui.clients.discovery.guesses import sort_guesses
from confman_tui.systems.interface import Access
from tests.support.consul import consul_cluster
from tests.support.server_ports import server_port

pytestmark = pytest.mark.consul


async def test_only_servers_of_the_named_cluster_are_verified(consul):
    silent = f"http://127.0.0.1:{server_port()}"
    with consul_cluster(1) as other:
        guesses = await sort_guesses([*other.urls, *consul.urls, silent], consul.urls[0], Access("consul"), None)
        assert (guesses.foreign, guesses.unverified) == (tuple(other.urls), (silent,))
