"""What 0.3.0 changed."""

from collections.abc import Iterator

import msgspec

from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.checks.reads.finding import reads_finding
from confman_tui.storage.files.event_lines import RawEventLine
from confman_tui.storage.migrations.chain import Document


def add_client_stall_to_second(event: Document) -> None:
    """Take the age of the second's oldest request for its client stall, which was at least that long."""
    sample = event["sample"]
    sample.setdefault("client_stall_s", sample["oldest_in_flight_s"])


class _ReadsJudged(msgspec.Struct):
    scenario: str
    verdict: ReadsVerdict
    strict: bool


class StaleReadCheckLines:
    """Makes a ``CheckEnded`` of the event that the stale-read check had to itself."""

    def replacing(self, line: RawEventLine) -> Iterator[RawEventLine]:
        if line.name != "ReadsJudged":
            yield line
            return
        event = msgspec.json.decode(line.fields, type=_ReadsJudged)
        fields = {"scenario": event.scenario, "finding": reads_finding(event.verdict, strict=event.strict)}
        yield RawEventLine.of_fields(line.at, "CheckEnded", fields)
