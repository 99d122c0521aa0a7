"""Only the address in a locustfile's host is replaced."""

import pytest

from confman_tui.load.locustfiles.hosts import on_node

NODE = "https://127.0.0.1:6100"


@pytest.mark.parametrize(
    ("host", "for_http_client", "for_other_client"),
    [
        ("", NODE, NODE),
        ("unused", NODE, NODE),
        ("http://store", NODE, NODE),
        ("http://store:1/api/v1", f"{NODE}/api/v1", f"{NODE}/api/v1"),
        ("HTTP://[::1]:1/v1/", f"{NODE}/v1/", f"{NODE}/v1/"),
        ("http://me:p@ss@store/a@b", "https://me:p@ss@127.0.0.1:6100/a@b", "https://me:p@ss@127.0.0.1:6100/a@b"),
        ("ws://store/watch", f"{NODE}/watch", "ws://127.0.0.1:6100/watch"),
        ("store:2379", NODE, "127.0.0.1:6100"),
    ],
)
def test_a_host_keeps_its_form(host, for_http_client, for_other_client):
    assert (on_node(host, NODE, is_url=True), on_node(host, NODE)) == (for_http_client, for_other_client)
