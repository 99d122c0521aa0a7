"""The manual's launch file for Consul."""

import pytest

from tests.support.launches import check_manual_file_survives_a_kill

pytestmark = pytest.mark.consul


def test_the_manuals_file_starts_servers_that_come_back(tmp_path):
    check_manual_file_survives_a_kill(tmp_path, "consul.toml", "consul")
