"""Opens a node's stored data, journal and snapshot together, and refuses it if it is damaged. PySyncObj would accept
any journal and any snapshot, even if one is missing or they don't match, and continue with what is left. But a node
that has lost data on which others rely must neither vote nor acknowledge."""

from pathlib import Path
from typing import NamedTuple

from confman_tui.core.machine.disk import DamagedError
from confman_tui.demo.storage.journal import JOURNAL_FILE, META_FILE, NodeJournal
from confman_tui.demo.storage.snapshot import LastEntries, Snapshots
from confman_tui.demo.storage.store import Store

SNAPSHOT_FILE = "snapshot"


class Storage(NamedTuple):
    journal: NodeJournal
    snapshots: Snapshots


def open_storage(folder: Path, store: Store, *, fsync: bool) -> Storage:
    """Load the snapshot into the store and open the journal. Raises DamagedError or OSError."""
    snapshots = Snapshots(store, folder / SNAPSHOT_FILE, fsync=fsync)
    snapshot_end = snapshots.load()
    journal_file = folder / JOURNAL_FILE
    if not journal_file.exists() and (snapshot_end is not None or (folder / META_FILE).exists()):
        raise DamagedError(journal_file, "it is missing, and other files of the node are there")
    journal = NodeJournal(folder, fsync=fsync)
    if snapshot_end is not None:
        align_journal(journal, snapshot_end)
    _check_no_gap(folder, journal, snapshot_end)
    return Storage(journal, snapshots)


def align_journal(journal: NodeJournal, snapshot_end: LastEntries) -> None:
    """Shorten the journal to begin where the snapshot ends, before PySyncObj sees either. If the node was killed
    between writing a snapshot and shortening the journal, the journal begins earlier. PySyncObj would then treat the
    journal as another cluster's and empty it, losing the acknowledged entries after the snapshot."""
    if not len(journal):
        return
    at = snapshot_end.previous[1] - journal[0][1]
    if at > 0 and journal[at : at + 2] == list(snapshot_end):
        journal.deleteEntriesTo(at)


def _check_no_gap(folder: Path, journal: NodeJournal, snapshot_end: LastEntries | None) -> None:
    """Raise DamagedError when journal, snapshot and ``meta.json`` leave a gap between them."""
    path = folder / JOURNAL_FILE
    upto = snapshot_end.last[1] if snapshot_end is not None else 1  # the entry that every log begins with
    if len(journal):
        first = journal[0][1]
        if snapshot_end is None and first > 1:
            raise DamagedError(folder / SNAPSHOT_FILE, f"it is missing, and the journal begins with entry {first}")
        if snapshot_end is not None and first > snapshot_end.previous[1]:
            raise DamagedError(
                folder / SNAPSHOT_FILE, f"it ends with entry {upto}, and the journal begins with {first}"
            )
        upto = max(upto, journal[-1][1])
        newest = max(term for _, _, term in journal[:])
        if newest > journal.getCurrentTerm():
            raise DamagedError(
                folder / META_FILE,
                f"it says term {journal.getCurrentTerm()}, and the journal has entries of term {newest}",
            )
    elif snapshot_end is None and journal.getCurrentTerm():
        raise DamagedError(path, f"it has no entry, and the node has been in term {journal.getCurrentTerm()}")
    if upto < journal.stored_commit_index:
        raise DamagedError(
            path, f"it ends with entry {upto}, and entry {journal.stored_commit_index} was committed here"
        )
