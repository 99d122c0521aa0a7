"""Finds the results inside an event. They have the fields of `ScenarioResult`, and not those of a result's file."""

from collections.abc import Iterator
from typing import Final

from confman_tui.storage.migrations.chain import Document

EVENTS_WITH_RESULTS: Final = ("ScenarioEnded", "RunAmended", "DrillEnded", "SeriesStepEnded", "SeriesEnded")


def results_in(event: Document) -> Iterator[Document]:
    """Yield the event's result, the load of its drill or the steps of its series, and the repeats of each."""
    results = [event.get("result"), event.get("load")]
    for point in event.get("series", {}).get("points", ()):
        results += point["results"]
    for result in filter(None, results):
        yield result
        yield from result.get("parts", ())
