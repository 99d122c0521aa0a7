"""Parses numbers as people write them: thousands, decimals, exponents, units and lists."""

import re
from collections.abc import Callable
from decimal import Decimal
from itertools import pairwise

from confman_tui.core.sizes import KB, MAX_PAYLOAD, MB
from confman_tui.settings.values.input_text import normalise_input, quote_input

MAX_USERS = 100_000
MAX_COUNT = 100_000_000
MIN_RATE, MAX_RATE = 0.5, 100_000.0
"""The limits of ``--rate``, in requests per second."""
MAX_SWEEP_KEYS = 100_000
"""The max number of stored keys in a sweep, which benchmarks a cluster at growing key counts."""
MAX_SERIES_STEPS = 32

# Left uncompiled: each is compiled when the first value of its kind is parsed.
_PLAIN_NUMBER = r"(?ai)[+-]?(?:\d{1,18}(?:\.\d{1,9})?|\.\d{1,9})(?:e\+?\d{1,2})?"
"""Matches ``1024``, ``-0.5``, ``.5`` and ``1e3``."""
_GROUPED_NUMBER = r"(?a)[+-]?\d{1,3}(?:([_ ',.])\d{3})(?:\1\d{3})*(?:(?!\1)[.,]\d{1,9})?"
"""Matches ``1_024``, ``1,024.5`` and ``1.000.000,5``. The group is the thousands separator."""
_NUMBER_WITH_UNIT = r"(?ai)([+-]?(?:[\d.,_' ]*\d)(?:e\+?\d{1,2})?) ?([a-z/ ]*)"
"""Matches ``1.5MB`` and ``1,000 req/s``. The groups are the number and the unit, which may be empty."""
_SIZE_UNITS = {
    **dict.fromkeys(("", "b", "byte", "bytes"), 1),
    **dict.fromkeys(("k", "kb", "kib"), KB),
    **dict.fromkeys(("m", "mb", "mib"), MB),
    **dict.fromkeys(("g", "gb", "gib"), 1024 * MB),
}
_RATE_UNITS = ("", "/s", "/ s", "/sec", "/second", "per second", "rps", "req/s", "requests/s")


class AmbiguousNumberError(ValueError):
    """The text has more than one interpretation, which the message lists."""


def parse_number(text: str, *, whole: bool = False) -> Decimal | None:
    """Parse ``1024``, ``1_024``, ``1 024``, ``1,024.5``, ``0,5`` or ``1e3``; None if the text is no number.

    A point or a comma can be a decimal mark or separate thousands, depending on the user's country. A wrong guess would
    be off by a factor of 1,000, so a single mark before three digits needs care. ``whole`` says that an integer is
    expected:

    - ``1,024`` is 1024 with ``whole``. Without it, the text is ambiguous, which raises ValueError.
    - ``0,125`` is always 0.125, since no number of thousands begins with 0.
    - ``1.024`` is a decimal without ``whole``, and ambiguous with it.
    """
    if re.fullmatch(_PLAIN_NUMBER, text):
        if whole and re.fullmatch(r"(?a)[+-]?[1-9]\d{0,2}\.\d{3}", text):
            raise AmbiguousNumberError(
                f"{quote_input(text)} can mean {text.replace('.', '')} or {_format_without_trailing_zeros(text)}; "
                "write it without a point"
            )
        return Decimal(text)
    if grouped := re.fullmatch(_GROUPED_NUMBER, text):
        mark, bare = grouped[1], text.lstrip("+-")
        has_only_a_comma = mark == "," and text.count(",") == 1 and "." not in text
        if has_only_a_comma and bare.startswith("0"):
            return Decimal(text.replace(",", "."))
        if has_only_a_comma and not whole:
            joined, decimal = text.replace(",", ""), _format_without_trailing_zeros(text.replace(",", "."))
            raise AmbiguousNumberError(f"{quote_input(text)} can mean {joined} or {decimal}; write one of these")
        return Decimal(text.replace(mark, "").replace(",", "."))
    if re.fullmatch(r"(?a)[+-]?\d{1,18},\d{1,9}", text):
        return Decimal(text.replace(",", "."))
    return None


def split_unit(text: str) -> tuple[str, str]:
    """Split a text into (number, lower-case unit); both are empty if the text does not start with a number."""
    match = re.fullmatch(_NUMBER_WITH_UNIT, text)
    return (match[1], match[2].strip().lower()) if match else ("", "")


def _format_without_trailing_zeros(text: str) -> str:
    return f"{float(text):g}"


def integer_parser(low: int, high: int) -> Callable[[str], int]:
    def parse(text: str) -> int:
        value = parse_number(normalise_input(text), whole=True)
        if value is None or value != value.to_integral_value():
            raise ValueError(f"{quote_input(text)} must be a whole number from {low} to {high}")
        if not low <= value <= high:
            raise ValueError(f"{normalise_input(text)} is outside {low} to {high}")
        return int(value)

    return parse


def rate_parser(low: float, high: float, example: str) -> Callable[[str], float]:
    def parse(text: str) -> float:
        amount, unit = split_unit(normalise_input(text))
        value = parse_number(amount) if unit in _RATE_UNITS else None
        if value is None or not low <= value <= high:
            raise ValueError(
                f"{quote_input(text)} must be a number of requests per second from {low:g} to "
                f"{high:g}, such as {example}"
            )
        return float(value)

    return parse


parse_rate = rate_parser(MIN_RATE, MAX_RATE, "500")


def parse_payload_size(text: str) -> int:
    """Parse a value size such as ``512``, ``1KB`` or ``1.5MB`` into bytes; 1 KB is 1,024 bytes."""
    allowed = "a size from 1 byte to 50 MB (Confman's limit), such as 512, 1KB or 2MB"
    amount, unit = split_unit(normalise_input(text))
    factor = _SIZE_UNITS.get(unit, 0)
    size = (parse_number(amount, whole=factor == 1) or Decimal(0)) * factor
    if size != size.to_integral_value():
        raise ValueError(f"{quote_input(text)} is not a whole number of bytes; it must be {allowed}")
    if not 1 <= size <= MAX_PAYLOAD:
        raise ValueError(f"{quote_input(text)} must be {allowed}")
    return int(size)


def format_exact_size(size: int) -> str:
    """Format bytes without rounding, as a flag takes them: ``1536B``, ``4KB``."""
    for unit, factor in (("MB", MB), ("KB", KB)):
        if size % factor == 0:
            return f"{size // factor}{unit}"
    return f"{size}B"


def split_list(text: str, parse: Callable[[str], object], example: str) -> tuple[str, ...]:
    """Split a list at commas or semicolons. Raise ValueError if ``parse`` also accepts the text as one number."""
    typed = normalise_input(text)
    if ";" in typed:
        return tuple(part.strip() for part in typed.split(";"))
    parts = tuple(part.strip() for part in re.split(r"(?a),|(?<=\d) (?=\d)", typed))
    # The whole text may be one number: with thousands, as in "100,200", or with a decimal comma, as in "1,5MB".
    thousands = re.fullmatch(r"(?ai)[1-9]\d{0,2}([, ])\d{3}(?:\1\d{3})* ?[a-z]*", typed)
    decimals = re.fullmatch(r"(?ai)\d+,\d+ ?[a-z]+", typed)
    readings = [re.sub(r"(?a)[, ](?=\d)", "", typed)] if thousands else []
    readings += [typed.replace(",", ".")] if decimals else []
    readings = [one for one in readings if _can_parse(parse, one)]
    if len(readings) == 1 and any(part.startswith("0") for part in parts):
        return (readings[0],)  # 0,5MB and 1,024: there is no 0 MB, and nobody writes 24 as 024
    if readings:
        raise AmbiguousNumberError(
            f"{quote_input(text)} can mean {', '.join(readings)}, or {' and '.join(parts)}; "
            f"write {' or '.join(readings)}, or '{', '.join(parts)}' for a list"
        )
    if len(parts) != typed.count(",") + 1 or any(re.match(r"(?a)0\d", part) for part in parts[1:]):
        raise ValueError(f"{quote_input(text)} must have commas between its values alone, such as {example}")
    return parts


def _can_parse(parse: Callable[[str], object], text: str) -> bool:
    try:
        parse(text)
    except ValueError:
        return False
    return True


def ascending_list_parser(parse: Callable[[str], int], example: str) -> Callable[[str], tuple[int, ...]]:
    """Return a parser for one value, or for the ascending, comma-separated steps of a series."""

    def parse_all(text: str) -> tuple[int, ...]:
        found = tuple(parse(part) for part in split_list(text, parse, example))
        if len(found) > MAX_SERIES_STEPS or any(value >= following for value, following in pairwise(found)):
            allowed = f"one value, or up to {MAX_SERIES_STEPS} in ascending order, each once, such as {example}"
            raise ValueError(f"{quote_input(text)} must be {allowed}")
        return found

    return parse_all


def parse_rates(text: str) -> tuple[float, ...]:
    """Parse one rate or a list of rates. A single comma is a decimal comma (``2,5``) unless both numbers are plausible
    as ascending rates. They are then a list if no decimal is written so (``50,100``), and else ambiguous."""
    typed = normalise_input(text)
    # Matches "50,100" and "10,20", but not "2,5" or "2,25".
    if pair := re.fullmatch(r"(?a)([1-9]\d{0,5}),([1-9]\d{2,5}|[1-9]0)", typed):
        if not _are_plausible_steps(*pair.groups()) and len(pair[2]) <= 3:
            return (parse_rate(text),)
        typed = typed.replace(",", ", ")
    elif _can_parse(parse_rate, text) or not re.search(",.*,|, |;", typed):
        rate = parse_rate(text)
        _refuse_decimal_that_may_be_two_rates(text)
        return (rate,)
    return ascending_list_parser(integer_parser(1, int(MAX_RATE)), "100,200,400")(typed)


def _are_plausible_steps(first: str, second: str) -> bool:
    return int(first) < int(second) <= 10 * int(first)


def _refuse_decimal_that_may_be_two_rates(text: str) -> None:
    amount, _unit = split_unit(normalise_input(text))
    pair = re.fullmatch(r"(?a)([1-9]\d*),([1-9]\d+)", amount)
    if pair and _are_plausible_steps(*pair.groups()):
        first, second = pair.groups()
        raise AmbiguousNumberError(
            f"{quote_input(text)} can mean one rate or two; write {first}.{second}, or '{first}, {second}' for a series"
        )
