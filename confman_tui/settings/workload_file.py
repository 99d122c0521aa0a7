"""Reads a workload file (TOML) into a `Scenario`. A field is parsed like the flag of the same name."""

import re
from collections.abc import Callable, Collection, Mapping
from typing import Any

from confman_tui.core.errors import UsageError
from confman_tui.core.limits import WORKLOAD_FILE
from confman_tui.settings import scenarios, values
from confman_tui.settings.scenarios import Routing, Scenario
from confman_tui.settings.sources.settings_file import read_toml
from confman_tui.settings.workload import (
    MAX_KEYS,
    MAX_LEASES,
    MAX_LIST_SIZE,
    MAX_WATCHERS,
    Distribution,
    OperationKind,
    Workload,
)

DEFAULT_KEYS = 1000
"""How many keys a workload uses if its file has no ``keys`` field."""
MAX_VALUE_SIZES = 32
_MAX_WEIGHT = 10**9
_MAX_NAME_CHARS = 32


def load_workload(source: str) -> Scenario:
    """Load the preset of this name, or else the workload file at this path. Raises UsageError."""
    presets = {preset.name: preset for preset in scenarios.PRESETS}
    if source.lower() in presets:
        return presets[source.lower()]
    try:
        path = values.parse_file_path(source)
    except ValueError as error:
        raise UsageError(f"--workload: {error}") from None
    document = read_toml(path, WORKLOAD_FILE, 'users = 10 or duration = "30s"')
    if document is None:
        raise UsageError(
            f"--workload: {values.quote_input(source)} is neither a file nor a preset ({', '.join(presets)})"
        )
    try:
        return parse_workload(document, path.stem)
    except ValueError as error:
        raise UsageError(f"{path}: {error}") from None


def parse_workload(document: Mapping[str, object], stem: str) -> Scenario:
    """Build the scenario that a parsed file describes; the file's ``stem`` is the default name. Raises ValueError."""
    given = {
        field: _parse_field(field, PARSER_BY_FIELD[field], value)
        for field, value in _normalise_field_names(document, PARSER_BY_FIELD, "field").items()
    }
    if "operations" not in given:
        raise ValueError("the table [operations] is missing; it holds weights such as get = 95 and overwrite = 5")
    if "rate" in given and any(given.get("think_time", ())):
        raise ValueError("rate and think_time both set the pace; leave one of the two out")
    keys = given.get("keys", DEFAULT_KEYS)
    if given.get("list_size", 0) > keys:
        raise ValueError(f"list_size is {given['list_size']}, but there are only {keys} keys")
    attributes = {_ATTRIBUTE_BY_FIELD.get(field, field): value for field, value in given.items()}
    pace = {name: attributes.pop(name) for name in ("users", "duration_s", "rate") if name in attributes}
    workload = Workload(**{"name": scenario_name_from_stem(stem), "keys": keys, **attributes})
    return scenarios.scenario_from_workload(workload, **pace)


def _normalise_field_names(table: Mapping[str, object], known: Collection[str], key_kind: str) -> dict[str, object]:
    found: dict[str, object] = {}
    for written, value in table.items():
        name = written.strip().lower().replace("-", "_")
        if name in found:
            raise ValueError(f"{name} is set twice; leave one of the two out")
        if name not in known:
            if name in PARSER_BY_FIELD:
                raise ValueError(f"{name} is not an operation; move it above the first table")
            if name in tuple(OperationKind):
                raise ValueError(f"{name} belongs in the table [operations]")
            hint = f" (did you mean {close}?)" if (close := values.closest(name, known)) else ""
            raise ValueError(f"unknown {key_kind} {values.quote_input(written)}{hint}; allowed: {', '.join(known)}")
        found[name] = value
    return found


def _parse_field[T](field: str, parse: Callable[[Any], T], value: object) -> T:
    try:
        return parse(value)
    except ValueError as error:
        raise ValueError(f"{field}: {error}") from None


def _scalar_text(value: object) -> str:
    if isinstance(value, bool) or not isinstance(value, str | int | float):
        raise ValueError("must be a number or a string")
    return str(value)


def _scalar_parser[T](parse: Callable[[str], T]) -> Callable[[object], T]:
    return lambda value: parse(_scalar_text(value))


def _count_parser(low: int, high: int) -> Callable[[object], int]:
    def parse(value: object) -> int:
        if isinstance(value, float) and 0 < value < 1000:  # TOML reads 2.000 as 2
            raise ValueError(f"must be a whole number from {low} to {high}, without a point")
        return values.integer_parser(low, high)(_scalar_text(value))

    return parse


def _parse_weight(value: object) -> float:
    text = _scalar_text(value)
    weight = (
        value
        if isinstance(value, float)
        else values.parse_number(values.normalise_input(text).removesuffix("%").strip())
    )
    if weight is None or not 0 <= weight <= _MAX_WEIGHT:
        raise ValueError(f"{values.quote_input(text)} must be a weight from 0 to {_MAX_WEIGHT:,}")
    return float(weight)


def _positive_weights[T](weights: Mapping[T, float]) -> dict[T, float]:
    if not any(weights.values()):
        raise ValueError("at least one weight must be greater than 0")
    return {key: weight for key, weight in weights.items() if weight}


def _parse_operations(table: object) -> dict[OperationKind, float]:
    if not isinstance(table, dict):
        raise ValueError("must be a table: [operations], then weights such as get = 95")
    given = _normalise_field_names(table, tuple(OperationKind), "operation")
    return _positive_weights(
        {kind: _parse_field(kind, _parse_weight, given[kind]) for kind in OperationKind if kind in given}
    )


def _parse_value_sizes(value: object) -> tuple[tuple[int, float], ...]:
    listed = value if isinstance(value, list) else [value]
    pairs = list(value.items()) if isinstance(value, dict) else [(size, 1) for size in listed]
    if not 1 <= len(pairs) <= MAX_VALUE_SIZES:
        raise ValueError(f"must have 1 to {MAX_VALUE_SIZES} sizes")
    weights: dict[int, float] = {}
    for written, weight in pairs:
        size = values.parse_payload_size(_scalar_text(written))
        weights[size] = weights.get(size, 0.0) + _parse_field(values.quote_input(str(written)), _parse_weight, weight)
    return tuple(sorted(_positive_weights(weights).items()))


def _parse_think_time(value: object) -> tuple[float, float]:
    texts = [_scalar_text(part) for part in (value if isinstance(value, list) else [value])]
    for text in texts:
        if values.parse_number(values.normalise_input(text)):
            raise ValueError(f'{values.quote_input(text)} needs a unit, as in "10ms" or "1s"')
    times = list(map(values.seconds(0.0, 60.0, "0 to 60 s", allow_zero=True), texts))
    if len(times) not in (1, 2) or times[0] > times[-1]:
        raise ValueError('must be one time, or a minimum and a maximum such as ["10ms", "50ms"]')
    return times[0], times[-1]


def _parse_name(text: str) -> str:
    name = values.normalise_input(text).lower().replace("_", "-")
    if not re.fullmatch(r"[a-z][a-z0-9-]*", name) or len(name) > _MAX_NAME_CHARS:
        raise ValueError(
            f"{values.quote_input(text)} must be up to {_MAX_NAME_CHARS} letters (a-z), digits and "
            "hyphens, a letter first"
        )
    if _is_reserved_scenario_name(name):
        raise ValueError(f"{name} is the name of a built-in scenario or command; choose another")
    return name


def scenario_name_from_stem(stem: str) -> str:
    name = re.sub(r"[^a-z0-9]+", "-", stem.lower()).strip("-")
    if not name[:1].isalpha() or _is_reserved_scenario_name(name):
        name = f"workload-{name}"
    return name[:_MAX_NAME_CHARS].strip("-")


def _is_reserved_scenario_name(name: str) -> bool:
    taken = (*scenarios.builtin_names(), *scenarios.GROUPS, scenarios.DRILL_NAME, "sweep", "watch", "capacity")
    return scenarios.name_with_users(name, 1) in {scenarios.name_with_users(other, 1) for other in taken}


PARSER_BY_FIELD: Mapping[str, Callable[[object], Any]] = {
    "name": _scalar_parser(_parse_name),
    "operations": _parse_operations,
    "keys": _count_parser(1, MAX_KEYS),
    "distribution": _scalar_parser(lambda text: Distribution(values.choice(tuple(Distribution))(text))),
    "value_size": _parse_value_sizes,
    "list_size": _count_parser(1, MAX_LIST_SIZE),
    "users": _count_parser(1, values.MAX_USERS),
    "rate": _scalar_parser(values.parse_rate),
    "think_time": _parse_think_time,
    "duration": _scalar_parser(values.seconds(0.0, 86_400.0, "more than 0 and at most 24 h")),
    "watchers": _count_parser(0, MAX_WATCHERS),
    "leases": _count_parser(0, MAX_LEASES),
    "lease_ttl": _scalar_parser(values.seconds(2.0, 3600.0, "2 s to 1 h")),
    "routing": _scalar_parser(values.choice(tuple(Routing))),
}
_ATTRIBUTE_BY_FIELD = {
    "operations": "mix",
    "value_size": "value_sizes",
    "think_time": "think_s",
    "lease_ttl": "lease_ttl_s",
    "duration": "duration_s",
}
