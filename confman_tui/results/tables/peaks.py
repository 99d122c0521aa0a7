"""Describes the peak read and write throughput, and their ratio for runs with equal users and payload. Only runs
without think time or a fixed rate count, since either caps throughput on any cluster."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.results.formatting import one_line, rate, three_digits
from confman_tui.results.model import ScenarioResult
from confman_tui.settings.scenarios import Scenario, builtin_names, by_name


def peak_throughput_lines(results: Sequence[ScenarioResult]) -> list[str]:
    unpaced = [
        one for one in results if one.rate is None and (known := _built_in_scenario(one)) and not known.wait_s[1]
    ]
    lines = []
    for kind in ("read", "write"):
        best = max(unpaced, key=lambda result: _successful_rps(result, kind), default=None)
        if best is not None and _successful_rps(best, kind) > 0:
            how = f"{one_line(best.name, 40)}: {_user_count_text(best)} without think time" if best.users else best.name
            lines.append(f"peak {kind} throughput: {rate(_successful_rps(best, kind))} req/s ({how})")
    return [*lines, *_read_write_ratio_lines(unpaced)]


def _successful_rps(result: ScenarioResult, read_or_write: str) -> float:
    lasted = result.outcome.ended - result.outcome.started
    done = result.outcome.reads_ok if read_or_write == "read" else result.outcome.writes_ok
    return done / lasted if lasted > 0 else 0.0


def _read_write_ratio_lines(results: Sequence[ScenarioResult]) -> list[str]:
    pairs = [
        (read, write)
        for read in results
        for write in results
        if _successful_rps(read, "read") > 0 == _successful_rps(read, "write")
        and _successful_rps(write, "write") > 0 == _successful_rps(write, "read")
        and (read.users, read.payload_bytes) == (write.users, write.payload_bytes)
    ]
    if not pairs:
        return []
    read, write = max(pairs, key=lambda pair: _successful_rps(pair[0], "read"))
    ratio = three_digits(_successful_rps(read, "read") / _successful_rps(write, "write"))
    which = f"{one_line(read.name, 40)} to {one_line(write.name, 40)}"
    return [f"reads to writes, {_user_count_text(read)} each, without think time: {ratio} ({which})"]


def _built_in_scenario(result: ScenarioResult) -> Scenario | None:
    return by_name(result.catalogue_name) if result.catalogue_name in builtin_names() else None


def _user_count_text(result: ScenarioResult) -> str:
    return f"{result.users} user{'s' * (result.users != 1)}"
