"""Writes and reads ``history.bin.gz``, which has a run's operations and the reads that verified them afterwards. The
file is one line of JSON (`_Header`) followed by packed binary records. The gzip checksum reveals damage."""

import gzip
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import Annotated

import msgspec

from confman_tui.checks.run_history import RunHistory
from confman_tui.cluster.injected_fault import Fault
from confman_tui.core.errors import ResultsError
from confman_tui.core.periods import Period
from confman_tui.core.text.command_lines import json_without_commands
from confman_tui.elections.tracking.claims import LeaderClaim
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.history.log import MAX_SAVED_OPERATIONS, RECORD, OperationLog
from confman_tui.history.operation import Kind
from confman_tui.results.reasons.after_runs import HistoryTruncated
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.storage.files.output_folder import replacing

HISTORY_FILE_NAME = "history.bin.gz"
HISTORY_CHECK = "history"
"""The check name under which a missing, damaged or truncated history is reported."""
_FORMAT_VERSION = 1
_MAX_HEADER_BYTES = 64 * 1024**2
_MAX_PLAUSIBLE_TIMESTAMP = 1e11


class _Version(msgspec.Struct):
    format: int


class _Part(msgspec.Struct):
    """One section of the file: a namespace's operations, from the run or from the verification (``read_back``)."""

    read_back: bool
    namespace: str
    operations: int
    saved: Annotated[int, msgspec.Meta(ge=0)]
    """How many of the section's ``operations`` (its total count) are in the file, counted from the first."""


class _Header(_Version):
    """The file's first line. ``faults`` are (kind, node, time), ``leaders_lost`` are (time, node), and times are epoch
    seconds. Records refer to ``nodes``, key ``prefixes`` and ``keys`` by their index in these lists."""

    system: str
    started: float
    ended: float
    faults: list[tuple[FaultKind, str, float]]
    leaders_lost: list[tuple[float, str]]
    nodes: list[str]
    prefixes: list[str]
    keys: list[str]
    parts: list[_Part]
    rival_claims: tuple[LeaderClaim, ...] = ()
    checks_values: bool = False
    observer_gaps: tuple[Period, ...] = ()
    stream_gaps: tuple[Period, ...] = ()


class SavedHistory(msgspec.Struct, frozen=True):
    history: RunHistory
    truncated: frozenset[str]
    """The key namespaces whose later operations were not saved, because of the file's size limit."""


def truncation_finding(status: FindingStatus) -> Finding:
    """Return the check result that says that the history had too many operations to be saved in full."""
    statement = HistoryTruncated(operations=MAX_SAVED_OPERATIONS)
    return Finding.of_check(HISTORY_CHECK, status, statement, metrics=statement.saved_values())


def save_history(folder: Path, history: RunHistory) -> bool:
    """Write the file; returns whether all operations fitted. Raises ResultsError."""
    log, parts = history.log, list(_parts_within_limit(history.log))
    faults = [(one.kind, one.node, one.at) for one in history.faults]
    run = (history.system, history.started, history.ended, faults, list(history.leaders_lost))
    header = _Header(_FORMAT_VERSION, *run, list(log.nodes), list(log.prefixes), list(log.keys), parts)
    header.rival_claims = tuple(history.rival_claims)
    header.checks_values = history.checks_values
    header.observer_gaps = tuple(history.observer_gaps)
    header.stream_gaps = tuple(history.stream_gaps)
    with replacing(folder / HISTORY_FILE_NAME) as stream, gzip.GzipFile("", "wb", 1, stream.buffer) as file:
        file.write(json_without_commands(msgspec.json.encode(header).decode()).encode() + b"\n")
        for part in parts:
            left = part.saved * RECORD.size
            for chunk in log.parts[part.read_back, part.namespace]:
                if left:
                    left -= file.write(bytes(chunk)[:left])
    return all(part.saved == part.operations for part in parts)


def _parts_within_limit(log: OperationLog) -> Iterator[_Part]:
    """Yield each section with its number of saved operations. Small sections stay whole; large ones are cut equally."""
    sizes = sorted((sum(map(len, chunks)) // RECORD.size, part) for part, chunks in log.parts.items())
    room = MAX_SAVED_OPERATIONS
    for place, (size, (read_back, namespace)) in enumerate(sizes):
        saved = min(size, room // (len(sizes) - place))
        room -= saved
        yield _Part(read_back, namespace, size, saved)


def read_history(folder: Path) -> SavedHistory:
    """Read the history of a saved run; raises ResultsError if it has none, or a damaged one."""
    path = folder / HISTORY_FILE_NAME
    if not path.is_file():
        raise ResultsError("the run has no history: only finished scenarios and drills have one")
    try:
        with gzip.open(path) as file:
            line = file.readline(_MAX_HEADER_BYTES)
            if msgspec.json.decode(line, type=_Version).format != _FORMAT_VERSION:
                raise ResultsError(f"{path} was written by a newer version of confman-tui")
            header = msgspec.json.decode(line, type=_Header)
            log = _read_log(header, file)
    except (OSError, EOFError, zlib.error, ValueError, LookupError, RecursionError) as error:
        raise ResultsError(f"{path} is damaged or unreadable: {error}") from error
    faults = [Fault(*fields) for fields in header.faults]
    run = (header.started, header.ended, header.system, header.leaders_lost, header.rival_claims, header.checks_values)
    history = RunHistory(log, faults, *run, header.observer_gaps, header.stream_gaps)
    return SavedHistory(history, frozenset(part.namespace for part in header.parts if part.saved != part.operations))


def _read_log(header: _Header, file: gzip.GzipFile) -> OperationLog:
    total = sum(part.saved for part in header.parts)
    if total > MAX_SAVED_OPERATIONS:
        raise ValueError("too many operations")
    log = OperationLog()
    for table, names in ((log.nodes, header.nodes), (log.prefixes, header.prefixes), (log.keys, header.keys)):
        table.update((name, number) for number, name in enumerate(names))
    for part in header.parts:
        log.parts[part.read_back, part.namespace] = [file.read(part.saved * RECORD.size)]
    # reading to the end verifies the checksum
    if file.read(1) or len(log) != total:
        raise ValueError("its length is not that in its header")
    if sum(abs(one.start) + abs(one.end) < _MAX_PLAUSIBLE_TIMESTAMP for one in log.of_kinds(*Kind)) != total:
        raise ValueError("operations of an unknown kind or time")
    return log
