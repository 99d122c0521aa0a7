"""The load works with a user's own `System`, whose reads have only the members that releases have documented."""

import json

import pytest

from confman_tui.core.tiers import workload_namespaces
from confman_tui.load.context import RunContext
from confman_tui.load.targets import TargetBoard
from confman_tui.settings.workload import OperationKind, Workload
from confman_tui.systems.interface import Access
from confman_tui.systems.registry import file_reference
from confman_tui.workloads.keyspace import KeySpace
from tests.support.load_runs import plan, replace

OWN_SYSTEM = """
import json

from confman_tui.systems.builtin.confman import Confman


class OwnRead:
    def __init__(self, request):
        self.request = request

    def is_in(self, body):
        return self.value(body) is not None

    def value(self, body):
        return json.loads(body)["value"]


class OwnSystem(Confman):
    def read(self, *arguments, **options):
        return OwnRead(super().read(*arguments, **options).request)
"""


@pytest.mark.parametrize("workload", [None, Workload({OperationKind.GET: 1.0}, keys=10)], ids=["a tier", "a key space"])
def test_a_response_is_checked_by_the_systems_own_read(workload, tmp_path):
    (tmp_path / "own.py").write_text(OWN_SYSTEM)
    reads = replace(plan(write_share=0.0, workload=workload), access=Access(file_reference(tmp_path / "own.py")))
    if workload:
        reads = replace(reads, key_space=KeySpace(workload_namespaces("small"), "abcdef", count=10, listed_count=2))
    _, prepared = RunContext(reads, TargetBoard()).next_request()
    assert prepared.accept_body(json.dumps({"value": "stored"}).encode())
    assert not prepared.accept_body(json.dumps({"value": None}).encode())
