"""Workload files for tests, and what every run of one must show."""

import json
from pathlib import Path

from tests.support.program import run
from tests.support.waiting import DEADLINE_S

SAMPLE = Path(__file__).parents[1] / "data/workloads/config-store.toml"
ON_EVERY_SYSTEM = ("get", "put", "overwrite", "delete", "list")


def workload_flags(folder, operations, **fields):
    """Write a file with few keys, so that operations on the same key overlap."""
    fields = {"keys": 6, "list_size": 2, "users": 6, "duration": 2, "value_size": [16, 2000], **fields}
    lines = [f"{name} = {json.dumps(value)}" for name, value in fields.items()]
    (folder / "mix.toml").write_text("\n".join([*lines, "[operations]", *(f"{kind} = 1" for kind in operations)]))
    return ["--workload", str(folder / "mix.toml")]


def finding(document, check):
    return next(one for one in document["findings"] if one["check"] == check)


def run_without_failures(folder, operations, *flags):
    """Run these operations, and return the last scenario's JSON."""
    done = run(["--headless", "--json", *workload_flags(folder, operations), *flags], folder, timeout_s=2 * DEADLINE_S)
    assert done.returncode == 0, done.stderr
    row = json.loads(done.stdout)["scenarios"][-1]
    counts = {kind: part["requests"] for kind, part in row["operations"].items()}
    assert row["failures"] == 0, row["error_texts"]
    assert counts.keys() == set(operations)
    assert (sum(counts.values()), counts["get"] + counts["list"]) == (row["requests"], row["reads_ok"])
    assert finding(row, "durability")["status"] == "passed"
    if "cas" in operations:
        swaps = finding(row, "counters")["metrics"]
        assert swaps["swapped"] + swaps["conflicts"] == counts["cas"]
        assert min(swaps["swapped"], swaps["conflicts"]) > 0
    return row
