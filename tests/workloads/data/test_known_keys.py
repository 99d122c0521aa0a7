"""Which writes of earlier runs are read back after a restart."""

import pytest

from confman_tui.workloads.data.known_keys import MAX_BYTES, LatestWrites
from tests.support.operations import log_of, put


@pytest.mark.parametrize(("value_bytes", "numbers"), [(100, [0, 1, 2, 3, 4]), (MAX_BYTES // 2, [3, 4])])
def test_the_latest_writes_are_chosen_if_all_would_be_too_large(value_bytes, numbers):
    log = log_of(*(put("ns", f"key-{number}", 7, number, number + 0.5) for number in range(5)))
    latest = LatestWrites(key_by_key=False)
    latest.add_run(log, ["ns"], value_bytes)
    assert [seed.key for seed in latest.as_seeds()] == [f"key-{number}" for number in numbers]
