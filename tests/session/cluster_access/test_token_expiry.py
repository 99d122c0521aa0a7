"""A run warns if its token expires before the load's end plus 30 s."""

import json
import time
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from confman_tui.session.cluster_access.token_expiry import expiry_warning
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Meaning, ResponseOutcome
from tests.support.health import view_of
from tests.support.load_runs import plan

NOW = 1_800_000_000.0
REPEATS = [plan(seconds=60, warmup_s=10)] * 2


def consul_whose_token_lasts(seconds):
    token = {} if seconds is None else {"ExpirationTime": datetime.fromtimestamp(NOW + seconds, UTC).isoformat()}

    async def invoke(node, request):
        return SimpleNamespace(outcome=ResponseOutcome(Meaning.DONE, False), body=json.dumps(token).encode())

    client = SimpleNamespace(system=SYSTEMS["consul"], invoke=invoke)
    return SimpleNamespace(client=client, api_key="token", monitor=SimpleNamespace(view=view_of("Lff")))


@pytest.mark.parametrize(
    ("plans", "lasts_s", "warns"),
    [
        (REPEATS, 171, False),
        (REPEATS, 169, True),
        (REPEATS, None, False),
        ([plan(seconds=None)], 931, False),
        ([plan(seconds=None)], 929, True),
    ],
)
async def test_the_token_must_outlast_all_runs_with_their_warmups(monkeypatch, plans, lasts_s, warns):
    monkeypatch.setattr(time, "time", lambda: NOW)
    assert bool(await expiry_warning(consul_whose_token_lasts(lasts_s), plans)) is warns
