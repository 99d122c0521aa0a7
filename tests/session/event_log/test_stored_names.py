"""Class and field names of events are stored in ``events.ndjson.gz``, so renaming one needs a migration."""

import re
from pathlib import Path

from msgspec import inspect

from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.features.capacity.result import CapacitySearch
from confman_tui.session.event_log.event_codec import event_types
from confman_tui.storage.files.quoted_finding import WordedFinding

PINNED = Path(__file__).parents[2] / "data/stored/event-fields.txt"
MIGRATED = re.compile(
    r"^ReadsJudged\.|^ElectionMeasured\.explained|^LateWritesFound\.is_amended|\.troubles\b"
    r"|^(GeneratorWatched\.sample|SampleRecorded\.generator)\.engine_wait"
)
"""The fields that no event has any more, because a step of `storage/migrations` takes their place."""
ALWAYS_EMPTY = re.compile(r"\.failed_by_(cause|node)$")
"""Those that no event has any more, and that every saved event has without content."""


def stored_fields():
    """Map the path of each object in an event, such as ``SampleRecorded.sample``, to the names of its fields."""
    found = {}

    def visit(path, kind, above=()):
        if getattr(kind, "cls", None) is HealthFinding:
            kind = inspect.type_info(WordedFinding)
        if hasattr(kind, "fields"):
            if kind.cls not in above:
                found.setdefault(path, set()).update(field.encode_name for field in kind.fields)
                for field in kind.fields:
                    visit(f"{path}.{field.encode_name}", field.type, (*above, kind.cls))
            return
        nested = [getattr(kind, name, None) for name in ("item_type", "value_type")]
        for part in (*filter(None, nested), *getattr(kind, "types", ()), *getattr(kind, "item_types", ())):
            visit(path, part, above)

    for name, event in event_types().items():
        visit(name, inspect.type_info(event))
    for name in ("SeriesStepEnded", "SeriesEnded"):
        visit(f"{name}.series", inspect.type_info(CapacitySearch))
    return found


def test_every_released_event_keeps_its_class_and_field_names():
    present = stored_fields()
    rows = [line.split() for line in PINNED.read_text().splitlines()]
    assert len(rows) > 100
    gone = [f"{path}.{name}" for path, *names in rows for name in names if name not in present.get(path, ())]
    assert [field for field in gone if not (MIGRATED.search(field) or ALWAYS_EMPTY.search(field))] == []
