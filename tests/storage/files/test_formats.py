"""Writing large JSON files."""

import json
import tracemalloc

from confman_tui.core import secret
from confman_tui.storage.files.formats import write_json

ROWS = 5_000


def test_a_large_document_is_written_whole_with_little_memory(tmp_path):
    document = {"rows": [{"at": number / 7, "node": "ä", "terms": [number], "none": {}} for number in range(ROWS)]}
    tracemalloc.start()
    try:
        path = write_json(tmp_path / "large.json", document)
        _, peak_bytes = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert path.read_text(encoding="utf-8") == json.dumps(document, indent=2, ensure_ascii=False) + "\n"
    assert peak_bytes < path.stat().st_size


def test_a_secret_is_hidden_wherever_a_portion_ends(tmp_path):
    token = 's3cr3t, "of" the-user\'s 0123456789'
    secret.remember([token])
    text = write_json(tmp_path / "large.json", {"rows": [[f"refused {token}"]] * ROWS}).read_text()
    assert ("s3cr3t" in text, text.count("refused")) == (False, ROWS)
