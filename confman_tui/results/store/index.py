"""``index.sqlite``: the manifests of all kept runs, so that a list of thousands opens at once.

It is built from the folders and has no other data, so it may be deleted at any time. A manifest is read from its file
only if that has changed. Several programs may use the index at once. If it can't be written (read-only folder, full
disk), one in memory replaces it.
"""

from __future__ import annotations

import contextlib
import os
import sqlite3
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import msgspec

from confman_tui.results.files.formats import DAMAGE
from confman_tui.results.files.output_folder import ResultsError, os_error_text
from confman_tui.results.store.manifest import FILE_NAME, Manifest, corrected, read_manifest

FILE = "index.sqlite"
_SCHEMA_VERSION = 2
"""To be raised when manifests of earlier versions are read in another way, so that they are read again."""
_WAIT_S = 5.0
"""How long to wait for another program's change."""
_TABLES = (
    "DROP TABLE IF EXISTS meta",
    "DROP TABLE IF EXISTS runs",
    "CREATE TABLE meta (schema_version INTEGER NOT NULL)",
    "CREATE TABLE runs (id TEXT PRIMARY KEY, stamp TEXT NOT NULL, manifest BLOB NOT NULL) WITHOUT ROWID",
)


@dataclass(frozen=True, slots=True)
class Indexed:
    """All kept runs of a folder."""

    manifests: tuple[Manifest, ...]
    """Not sorted."""
    problems: tuple[str, ...]
    """A sentence for each run that can't be read, and for an index that was damaged."""


def indexed(runs: Path, read: Callable[[Path], Manifest] = read_manifest) -> Indexed:
    """The manifests of all run folders in there.

    Args:
        runs: The folder of run folders; one that is not there holds none.
        read: Reads the manifest of one folder, where the index has none or an old one.

    Raises:
        ResultsError: the folder can't be listed.
    """
    problems: list[str] = []
    stamps = _stamps(runs, problems)
    path = runs / FILE
    if not stamps and not path.exists():
        return Indexed((), ())
    try:
        with _opened(path, problems) as database:
            return _in_step(database, runs, stamps, read, problems)
    except sqlite3.DatabaseError:
        _remove(path, problems)
        with contextlib.closing(_memory()) as database:
            return _in_step(database, runs, stamps, read, problems)


def _lacks_manifest(folder: Path) -> bool:
    """False for a folder that another program is just making or removing."""
    try:
        names = [path.name for path in folder.glob("[!.]*")]
    except FileNotFoundError:
        return False
    return bool(names) and FILE_NAME not in names


def _stamps(runs: Path, problems: list[str]) -> dict[str, str]:
    """A stamp for each run folder that changes with its manifest. Those without one are a problem."""
    found: dict[str, str] = {}
    try:
        with os.scandir(runs) as entries:
            for entry in entries:
                try:
                    seen = os.stat(os.path.join(entry.path, FILE_NAME))  # noqa: PTH116, PTH118 (thousands of them)
                except NotADirectoryError:
                    continue
                except FileNotFoundError:
                    if _lacks_manifest(Path(entry.path)):
                        problems.append(f"{entry.path} holds no {FILE_NAME}, so the run is left out")
                    continue
                except OSError as error:
                    problems.append(f"{entry.path} can't be read: {os_error_text(error)}")
                    continue
                found[entry.name] = f"{seen.st_mtime_ns}.{seen.st_size}.{seen.st_ino}"
    except FileNotFoundError:
        return {}
    except OSError as error:
        raise ResultsError(f"{runs} can't be read: {os_error_text(error)}") from error
    return found


@contextmanager
def _opened(path: Path, problems: list[str]) -> Iterator[sqlite3.Connection]:
    """Open the index; rebuild it if it is damaged or of an older version, and use one in memory if that fails."""
    database = _usable(path, problems) or _memory()
    try:
        yield database
    finally:
        with contextlib.suppress(sqlite3.Error):
            database.close()


def _usable(path: Path, problems: list[str]) -> sqlite3.Connection | None:
    for _ in range(2):
        try:
            return _connected(path)
        except sqlite3.OperationalError:
            return None  # read-only, locked for too long, or the disk is full
        except sqlite3.DatabaseError:
            _remove(path, problems)
    return None


def _remove(path: Path, problems: list[str]) -> None:
    problems.append(f"{path} was damaged, so it is rebuilt from the runs")
    with contextlib.suppress(OSError):
        for part in ("", "-wal", "-shm"):
            path.with_name(path.name + part).unlink(missing_ok=True)


def _connected(path: Path) -> sqlite3.Connection | None:
    """None if the index belongs to a newer version, which is left alone."""
    with contextlib.suppress(OSError):
        path.touch(exist_ok=False)  # SQLite would create it without write access for the group, whatever the umask
    database = sqlite3.connect(path, timeout=_WAIT_S, isolation_level=None)
    try:
        database.execute("PRAGMA journal_mode = WAL")
        # after a loss of power, the index is rebuilt
        database.execute("PRAGMA synchronous = OFF")
        held = _version(database)
        if held < _SCHEMA_VERSION:
            database.execute("BEGIN IMMEDIATE")
            # another program may have been faster
            if (held := _version(database)) < _SCHEMA_VERSION:
                _make_tables(database)
                held = _SCHEMA_VERSION
            database.execute("COMMIT")
        if held > _SCHEMA_VERSION:
            database.close()
            return None
    except BaseException:
        database.close()
        raise
    return database


def _version(database: sqlite3.Connection) -> int:
    known = database.execute("SELECT count(*) FROM sqlite_master WHERE name = 'meta'").fetchone()[0]
    held = database.execute("SELECT max(schema_version) FROM meta").fetchone()[0] if known else 0
    if not isinstance(held, int):
        raise sqlite3.DatabaseError("no version")
    return held


def _memory() -> sqlite3.Connection:
    database = sqlite3.connect(":memory:", isolation_level=None)
    _make_tables(database)
    return database


def _make_tables(database: sqlite3.Connection) -> None:
    for statement in _TABLES:
        database.execute(statement)
    database.execute("INSERT INTO meta VALUES (?)", (_SCHEMA_VERSION,))


def _in_step(
    database: sqlite3.Connection,
    runs: Path,
    stamps: dict[str, str],
    read: Callable[[Path], Manifest],
    problems: list[str],
) -> Indexed:
    """Update the index according to the folders, and return its content."""
    found: dict[str, Manifest] = {}
    stale: list[str] = []
    for name, stamp, text in database.execute("SELECT id, stamp, manifest FROM runs"):
        if stamps.get(name) != stamp:
            stale.append(name)
            continue
        with contextlib.suppress(msgspec.DecodeError, *DAMAGE):
            found[name] = corrected(msgspec.json.decode(text, type=Manifest))
    fresh: list[Manifest] = []
    for name in stamps.keys() - found.keys():
        try:
            fresh.append(read(runs / name))
        except ResultsError as error:
            # another program may have removed it in the meantime
            if (runs / name / FILE_NAME).exists():
                problems.append(str(error))
    _write(database, [name for name in stale if name not in stamps], fresh, stamps)
    return Indexed((*found.values(), *fresh), tuple(sorted(problems)))


def _write(database: sqlite3.Connection, gone: Iterable[str], fresh: list[Manifest], stamps: dict[str, str]) -> None:
    """Errors are ignored: what can't be written now is read from its folder the next time."""
    gone = list(gone)
    if not (gone or fresh):
        return
    # of a newer version's there may be more than is understood here
    rows = [(one.id, stamps[one.id], msgspec.json.encode(one)) for one in fresh if not one.newer]
    with contextlib.suppress(sqlite3.Error):
        database.execute("BEGIN IMMEDIATE")
        database.executemany("DELETE FROM runs WHERE id = ?", [(name,) for name in gone])
        database.executemany("INSERT OR REPLACE INTO runs VALUES (?, ?, ?)", rows)
        database.execute("COMMIT")
