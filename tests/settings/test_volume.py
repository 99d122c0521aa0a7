"""How much seeding may put into each node without a confirmation."""

import pytest

from confman_tui.core.tiers import TIERS
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse
from confman_tui.settings.volume import MAX_UNCONFIRMED_BYTES, UnconfirmedVolumeError, check, peak_volume


def _check(line, confirmed=0):
    parsed = parse(line.split())
    check(resolve(parsed.command, parsed.flags, {}).settings, confirmed)


def test_no_tier_comes_near_the_bound_by_itself():
    for tier in TIERS:
        settings = resolve("bench", {"tier": tier}, {}).settings
        assert peak_volume(settings).total_bytes * 4 <= MAX_UNCONFIRMED_BYTES


@pytest.mark.parametrize(
    ("line", "size"),
    [
        ("--headless --tier xlarge --payload 1MB", "10,000 keys of 1 MB, 9.8 GB on each node"),
        ("--headless --tier xlarge --payload 1KB,1MB --scenario read-1u", "10,000 keys of 1 MB, 9.8 GB"),
        ("drill --demo --tier xlarge --payload 300KB", "10,000 keys of 300 KB, 2.9 GB"),
        ("sweep --entries 100,50000 --payload 1MB", "50,000 keys of 1 MB, 48.8 GB"),
    ],
)
def test_more_than_the_bound_has_to_be_confirmed(line, size):
    with pytest.raises(UnconfirmedVolumeError, match=size) as refused:
        _check(line)
    _check(f"{line} --yes")
    _check(line, refused.value.volume.total_bytes)
    with pytest.raises(UnconfirmedVolumeError):
        _check(line, refused.value.volume.total_bytes - 1)


@pytest.mark.parametrize(
    "line",
    [
        "--headless --tier xlarge --payload 1KB,1MB --scenario write-1u",  # no seeded value gets that size
        "--headless --tier large-1mb --payload 50MB",  # has values of its own size
        "--read-only --namespace prod --headless --scenario read-1u",
    ],
)
def test_only_what_is_seeded_counts(line):
    _check(line)
