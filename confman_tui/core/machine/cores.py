"""The cores that this process may use: its CPU affinity, and the quota of its cgroup."""

import os
import sys
from contextlib import suppress
from pathlib import Path

import msgspec


def affinity(pid: int = 0) -> frozenset[int]:
    """Return the numbers of the cores on which a process may run; all of them where the system does not say."""
    if sys.platform == "linux":
        with suppress(AttributeError, OSError):  # some sandboxes refuse it
            return frozenset(os.sched_getaffinity(pid))
    return frozenset(range(os.cpu_count() or 1))


def usable_cores() -> int:
    return len(affinity())


class CpuQuota(msgspec.Struct, frozen=True):
    """A cgroup's limit, such as that of ``docker run --cpus``."""

    cores: float
    usage_file: Path

    def used_s(self) -> float | None:
        """Return the CPU seconds of all processes of the cgroup so far; None if they can't be read."""
        try:
            words = self.usage_file.read_text(encoding="ascii").split()
            return int(words[words.index("usage_usec") + 1]) / 1e6 if len(words) > 1 else int(words[0]) / 1e9
        except OSError, ValueError, IndexError:
            return None


def cpu_quota(root: Path = Path("/")) -> CpuQuota | None:
    """Return the lowest quota of this process's cgroup (version 1 or 2) and its parents; None without one."""
    quotas = []
    mounts = root / "sys/fs/cgroup"
    with suppress(OSError, ValueError):
        for line in (root / "proc/self/cgroup").read_text(encoding="utf-8").splitlines():
            _, controllers, name = line.split(":", 2)
            if not controllers or "cpu" in controllers.split(","):
                # a container may have only its own cgroup mounted, at the top
                group = Path(name.lstrip("/"))
                quotas += [_quota_of(mounts, path) for path in (group, *group.parents)]
    return min(filter(None, quotas), key=lambda quota: quota.cores, default=None)


def _quota_of(mounts: Path, group: Path) -> CpuQuota | None:
    with suppress(OSError, ValueError):  # "max" is no limit
        limit, period = (mounts / group / "cpu.max").read_text(encoding="ascii").split()
        return CpuQuota(int(limit) / int(period), mounts / group / "cpu.stat")
    with suppress(OSError, ValueError):
        limit_us = int((mounts / "cpu" / group / "cpu.cfs_quota_us").read_text(encoding="ascii"))
        period_us = int((mounts / "cpu" / group / "cpu.cfs_period_us").read_text(encoding="ascii"))
        if limit_us > 0:
            return CpuQuota(limit_us / period_us, mounts / "cpuacct" / group / "cpuacct.usage")
    return None
