import os

import pytest

from confman_tui.demo.storage.journal import NodeJournal


@pytest.fixture(autouse=True)
def abandoned_journals_are_closed(monkeypatch):
    """Tests leave journals as a killed node does, more of them than a process may have open files."""

    def close(journal):
        if getattr(journal, "_fd", -1) >= 0:
            os.close(journal._fd)

    monkeypatch.setattr(NodeJournal, "__del__", close, raising=False)
