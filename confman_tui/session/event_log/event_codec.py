"""Encodes events as JSON lines, ``[at, "SampleRecorded", {fields}]``, and decodes them. Unknown fields, from later
versions, are ignored; missing ones get their defaults."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any, get_args

import msgspec

from confman_tui.measurement.sample import SecondSample
from confman_tui.session.events import Event, HealthChanged, SampleRecorded
from confman_tui.storage.files.event_lines import saved_name
from confman_tui.storage.files.health_event import HealthAwareDecoder, saved_health

EVENT_TYPES: Mapping[str, type[Event]] = {saved_name(kind): kind for kind in get_args(Event)}

_LATENCY_SIGNIFICANT_BITS = 7
"""Latencies are stored in buckets up to 1.6 % wide (64 per doubling); exact ones take ten times the file size."""


class EventCodec(HealthAwareDecoder):
    def __init__(self) -> None:
        super().__init__(EVENT_TYPES.values())
        self._encode = msgspec.json.Encoder(enc_hook=_path_or_mapping_as_json).encode

    def encode(self, at: float, event: Event) -> bytes:
        """Return the event's line, without a line break. Raises TypeError for values that JSON can't hold."""
        if isinstance(event, SampleRecorded) and event.sample.latencies:
            event = replace(event, sample=_with_bucketed_latencies(event.sample))
        line = (at, saved_name(type(event)), saved_health(event) if isinstance(event, HealthChanged) else event)
        try:
            return self._encode(line)
        except UnicodeEncodeError:
            # a node's text may contain lone surrogates (\ud800), which UTF-8 can't encode
            return self._encode(_replace_lone_surrogates(msgspec.to_builtins(line, enc_hook=_path_or_mapping_as_json)))


def _with_bucketed_latencies(sample: SecondSample) -> SecondSample:
    counts: Counter[int] = Counter()
    item = counts.get
    for value, count in sample.latencies.items():
        shift = max(value.bit_length() - _LATENCY_SIGNIFICANT_BITS, 0)
        slot = value >> shift << shift
        counts[slot] = item(slot, 0) + count
    return replace(sample, latencies=counts)


def _path_or_mapping_as_json(value: Any) -> Any:
    if isinstance(value, Path):
        return str(value)
    if isinstance(value, Mapping):
        return dict(value)
    raise TypeError(f"an event holds a {type(value).__name__}, which is not a plain value")


def _replace_lone_surrogates(value: Any) -> Any:
    match value:
        case str():
            return value.encode("utf-8", "replace").decode()
        case dict():
            return {_replace_lone_surrogates(key): _replace_lone_surrogates(item) for key, item in value.items()}
        case list() | tuple():
            return [_replace_lone_surrogates(item) for item in value]
        case _:
            return value
