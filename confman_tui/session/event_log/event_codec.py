"""Encodes events as JSON lines, ``[at, "SampleRecorded", {fields}]``, and decodes them. Unknown fields, from later
versions, are ignored; missing ones get their defaults."""

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import replace
from itertools import chain
from pathlib import Path
from typing import Any, get_args, override

import msgspec

from confman_tui.core.secret import hide_in_output
from confman_tui.core.text.command_lines import json_without_commands
from confman_tui.feature import features
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.series import RunSeries
from confman_tui.session.events import CoreEvent, Event, HealthChanged, SampleRecorded, SeriesEnded, SeriesStepEnded
from confman_tui.storage.files.event_lines import saved_name
from confman_tui.storage.files.health_event import HealthAwareDecoder, saved_health
from confman_tui.storage.files.series_files import series_class_of

_LATENCY_SIGNIFICANT_BITS = 7
"""Latencies are stored in buckets up to 1.6 % wide (64 per doubling); exact ones take ten times the file size."""


def event_types() -> dict[str, type[Event]]:
    """Return the events of the core and of every feature, by their saved names."""
    of_features = chain.from_iterable(feature.events() for feature in features())
    return {saved_name(kind): kind for kind in (*get_args(CoreEvent), *of_features)}


class _OfSeries[Series](msgspec.Struct):
    series: Series


class EventCodec(HealthAwareDecoder):
    def __init__(self) -> None:
        super().__init__(get_args(CoreEvent))
        self._encode = msgspec.json.Encoder(enc_hook=_path_or_mapping_as_json).encode
        self._knows_features = False

    @override
    def knows(self, name: str) -> bool:
        """The features' events are imported only once a log has one that is not the core's."""
        if not (super().knows(name) or self._knows_features):
            self._knows_features = True
            self.learn(event_types())
        return super().knows(name)

    @override
    def decode(self, name: str, fields: msgspec.Raw | bytes) -> Any:
        event = super().decode(name, fields)
        if not isinstance(event, SeriesStepEnded | SeriesEnded):
            return event
        # only the series itself says that it is a feature's, and has further fields
        series_class = series_class_of(event.series.kind)
        if series_class is RunSeries:
            return event
        if not super().knows(series_class.__name__):
            self.learn({series_class.__name__: _OfSeries[series_class]})  # type: ignore[valid-type]
        return type(event)(super().decode(series_class.__name__, fields).series)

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


def without_secrets(lines: Iterable[bytes]) -> bytes:
    """Return encoded lines as the text of a file, which has no secrets and none of the user's commands."""
    text = b"".join(line + b"\n" for line in lines).decode()
    return hide_in_output(json_without_commands(text)).encode()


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
