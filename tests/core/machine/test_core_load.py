"""Who fills the cores that this program may use, with an affinity, a quota, or nodes that can't be seen."""

import os
import threading

import pytest

from confman_tui.core.errors import Bottleneck
from confman_tui.core.machine.core_load import CoreLoad
from confman_tui.core.machine.core_wait import own_thread_waits_s
from confman_tui.core.machine.cores import cpu_quota

ALL = frozenset(range(4))
FIRST = frozenset({0})
REST = ALL - FIRST


def load(*busy, own=ALL, **quota):
    return CoreLoad(dict(enumerate(busy)), own, **quota)


@pytest.mark.parametrize(
    ("cores", "nodes", "hides_nodes", "filled_by"),
    [
        (load(1, 1, 1, 1), {ALL: 0.5}, False, Bottleneck.OTHER_PROGRAMS),
        (load(1, 1, 1, 1), {ALL: 3.4}, False, Bottleneck.NODES),
        (load(1, 1, 1, 1), {}, True, None),
        (load(1, 1, 0, 0), {ALL: 0.5}, False, None),
        (load(1, 0, 0, 0, own=FIRST), {FIRST: 0.1}, False, Bottleneck.OTHER_PROGRAMS),
        (load(0.4, 1, 1, 1, own=FIRST), {}, False, None),
        (load(1, 1, 1, 0, own=FIRST), {REST: 2.0}, False, Bottleneck.OTHER_PROGRAMS),
        (load(1, 1, 1, 0, own=FIRST), {ALL: 2.0}, False, None),
        (load(0.5, 0.5, 1, 0, quota=1.0, cgroup=1.0), {ALL: 0.6}, False, Bottleneck.CPU_QUOTA),
        (load(0.5, 0.5, 0, 0, quota=1.0, cgroup=1.0), {ALL: 0.1}, False, Bottleneck.OTHER_PROGRAMS),
        (load(1, 1, 1, 1, quota=2.0, cgroup=0.5), {ALL: 0.1}, False, Bottleneck.OTHER_PROGRAMS),
        (load(0.5, 0.5, 0, 0, quota=2.0, cgroup=1.0), {ALL: 0.6}, False, None),
    ],
)
def test_a_user_is_named_only_if_it_must_have_filled_the_usable_cores(cores, nodes, hides_nodes, filled_by):
    assert cores.divided(0.4, nodes, hides_nodes=hides_nodes).filled_by is filled_by


def test_idle_cores_beyond_the_affinity_or_the_quota_are_not_free():
    assert load(1, 0, 0, 0, own=FIRST).divided(1.0, {}, hides_nodes=False).free == 0
    assert load(1, 0, 0, 0, quota=1.25, cgroup=1.0).divided(1.0, {}, hides_nodes=False).free == 0.25


@pytest.mark.parametrize(
    ("cgroup", "files", "cores"),
    [
        ("0::/a/b",
         {"a/b/cpu.max": "max 100000", "a/cpu.max": "150000 100000", "a/cpu.stat": "usage_usec 2000000"}, 1.5),
        ("0::/hidden", {"cpu.max": "50000 100000", "cpu.stat": "usage_usec 2000000\nuser_usec 1\n"}, 0.5),
        ("2:cpu,cpuacct:/a",
         {"cpu/a/cpu.cfs_quota_us": "200000", "cpu/a/cpu.cfs_period_us": "100000",
          "cpuacct/a/cpuacct.usage": "2000000000"},
         2.0),
        ("1:cpu:/", {"cpu/cpu.cfs_quota_us": "-1", "cpu/cpu.cfs_period_us": "100000"}, None),
        ("0::/", {"cpu.max": "damaged"}, None),
    ],
)  # fmt: skip
def test_the_lowest_quota_of_the_cgroup_and_its_parents_counts(tmp_path, cgroup, files, cores):
    for name, text in {"proc/self/cgroup": cgroup, **{f"sys/fs/cgroup/{name}": files[name] for name in files}}.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    quota = cpu_quota(tmp_path)
    assert (quota and (quota.cores, quota.used_s())) == (cores and (cores, 2.0))


def test_a_system_without_proc_has_no_quota(tmp_path):
    assert cpu_quota(tmp_path) is None


@pytest.mark.linux
def test_the_wait_of_each_thread_is_read():
    assert own_thread_waits_s().keys() >= {os.getpid(), threading.get_native_id()}
