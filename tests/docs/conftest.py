from functools import cache

import pytest

import tests.support.settling  # noqa: F401 - makes every pilot wait until its app is at rest
from confman_tui import docs

FILLER = "Some text.\n\n" * 40
PAGES = {
    "index": "# Manual\n\n[Faults](faults.md#drills), [a site](https://example.com/a.md) and [flags](flags.md).\n",
    "faults": f"# Faults\n\n![A picture](drill.svg)\n\n{FILLER}## Drills\n\nSee [the top](#faults).\n\n{FILLER}",
    "flags": "<!-- flags: x -->\n| flag | meaning |\n|---|---|\n| `--a` | p99&lt;5 \\| [drills](faults.md)<br>b |\n",
}


@pytest.fixture
def small_manual(tmp_path, monkeypatch):
    for topic, text in PAGES.items():
        (tmp_path / f"{topic}.md").write_text(text, encoding="utf-8")
    monkeypatch.setattr(docs, "FOLDER", tmp_path)


@pytest.fixture
def pages_read_once(monkeypatch):
    """For a test with hundreds of searches: each one reads the whole manual, which is most of its time."""
    monkeypatch.setattr(docs, "read_page", cache(docs.read_page))
