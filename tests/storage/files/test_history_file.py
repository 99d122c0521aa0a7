"""A saved history has all that a later check needs, and says what was cut from it."""

from dataclasses import replace

import pytest

from confman_tui.checks.run_history import RunHistory
from confman_tui.cluster.injected_fault import Fault
from confman_tui.history.operation import Kind
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.storage.files import history_file
from confman_tui.storage.files.history_file import read_history, save_history
from tests.support.operations import log_of, put
from tests.support.result_samples import NODES, START


def test_what_excuses_or_accuses_a_store_is_read_back(tmp_path):
    history = RunHistory(
        log_of(put("space", "key", 1, START, START + 1, NODES[0])),
        faults=[Fault(FaultKind.KILL, NODES[0], START + 5)],
        started=START,
        ended=START + 15,
        system="etcd",
        leaders_lost=[(START + 5, NODES[0])],
        checks_values=True,
        observer_gaps=((START + 1, START + 2),),
        stream_gaps=((START + 3, START + 4),),
    )
    save_history(tmp_path, history)
    assert replace(read_history(tmp_path).history, log=history.log) == history


@pytest.mark.parametrize(
    ("limit", "saved", "truncated"),
    [(22, [2, 10, 10], set()), (21, [2, 9, 10], {"b"}), (10, [2, 4, 4], {"b", "c"})],
)
def test_beyond_the_limit_the_large_namespaces_are_cut_equally_and_named(
    tmp_path, monkeypatch, limit, saved, truncated
):
    monkeypatch.setattr(history_file, "MAX_SAVED_OPERATIONS", limit)
    sizes = {"a": 2, "b": 10, "c": 10}
    writes = [put(name, "key", number, START, START + 1, NODES[0]) for name in sizes for number in range(sizes[name])]

    assert save_history(tmp_path, RunHistory(log_of(*writes))) == (not truncated)

    found = read_history(tmp_path)
    assert found.truncated == truncated
    for name, count in zip(sizes, saved, strict=True):
        values = [write.value for write in found.history.log.of_kinds(Kind.PUT) if write.namespace == name]
        assert values == list(range(count))
