"""Parses thresholds and writes them back as text. No I/O.

The grammar is k6's (its documentation, "Thresholds": an aggregation, an operator, a number) with the metric in front.
Units, windows, the scenario and ``abort`` are additions::

    threshold   = [scenario ":"] [metric ["{name:" request "}"] "."] aggregation [window] operator limit ["abort"]
    aggregation = "avg" | "min" | "med" | "max" | "p(" number ")" | "p" number | "count" | "rate" | "rps" | "total"
    window      = "[" whole seconds "s" "]"
    operator    = "<" | "<=" | ">" | ">=" | "==" | "===" | "!="
    limit       = number [unit]
    number      = digits ["." digits]
    unit        = "us" | "ms" | "s" | "%" | "kb" | "mb" | "gb"

Spaces are allowed between all of these, and letters of any case. Numbers may have the same digit separators as in
command-line options. A latency without a unit is in milliseconds, as in k6; any other time needs its unit. A ratio is a
fraction below 1, or a percentage with ``%``. The metric is ``requests`` if left out.
"""

import operator
import re
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal

from confman_tui.results.model import Unit
from confman_tui.results.thresholds.metrics import METRICS_BY_NAME, PERCENTILE, Metric, NamedRequests
from confman_tui.settings import scenarios
from confman_tui.settings import values as numbers
from confman_tui.settings.values import closest, quote_input

OPERATORS: dict[str, Callable[[float, float], bool]] = {
    "<=": operator.le,
    "<": operator.lt,
    ">=": operator.ge,
    ">": operator.gt,
    "==": operator.eq,
    "!=": operator.ne,
}
ALL_SCENARIOS = "all"
"""The scenario name that applies a threshold to all scenarios, which is the same as naming none."""
MAX_WINDOW_S = 600
_MICROSECONDS_PER_UNIT = {"us": Decimal(1), "ms": Decimal(1000), "s": Decimal(1_000_000)}
_BYTES_PER_UNIT = {"kb": 1024, "mb": 1024**2, "gb": 1024**3}
_UNITS = {
    Unit.MICROSECONDS: tuple(_MICROSECONDS_PER_UNIT),
    Unit.SECONDS: tuple(_MICROSECONDS_PER_UNIT),
    Unit.SHARE: ("%",),
    Unit.BYTES: tuple(_BYTES_PER_UNIT),
}
_NUMBER_RE = re.compile(r"[0-9]+(?:[.,_][0-9]+| [0-9]{3}(?![0-9]))*")
"""Matches ``50``, ``0.5``, ``1_000`` and ``10 000``, but only the ``20`` of ``20 30``."""
_PERCENTILE_RE = re.compile(r"[0-9]+(?:[.,][0-9]+)?")
_MAX_PERCENT_DECIMALS = 4
_WORD_RE = re.compile(r"p(?=[0-9])|[A-Za-z_][A-Za-z0-9_]*")
"""Matches ``first_write``, but only the ``p`` of ``p99``."""
_DEFAULT_METRIC = "requests"
_SCENARIO_RE = re.compile(r"([^:<>=!\[\]()%{]*):")
"""Matches ``write-10u:`` in ``write-10u: write.max<1s``, and nothing in ``requests{name:login}.max<1s``."""
_NAME_RE = re.compile(r"\{ *name *:(.+)\}", re.IGNORECASE)
"""Matches ``{name:GET /config}``."""
_METRICS_WITH_NAMES = ("requests", "failures")
_UNIT_RE = re.compile(r"%|[^\W\d_]+")
"""Matches ``%`` or any letters, such as ``ms``, so that an error can quote a wrong unit."""


class ThresholdError(ValueError):
    """An invalid threshold ``text``: ``why`` is the error, ``at`` its index, and ``column`` its position from 1."""

    def __init__(self, text: str, at: int, why: str) -> None:
        excerpt = text[at : at + 12].strip()
        place = quote_input(excerpt) if excerpt else "its end"
        super().__init__(f"{quote_input(text)}, column {at + 1} ({place}): {why}")
        self.column = at + 1


@dataclass(frozen=True, slots=True)
class Threshold:
    """One pass/fail criterion, such as ``write.p(99)<50ms``."""

    metric: str
    aggregation: str
    """The aggregation's name, such as ``avg``; ``p`` for a percentile."""
    operator: str
    amount: Decimal
    """The limit as written, in ``unit``."""
    unit: str = ""
    """``us``, ``ms``, ``s``, ``%``, ``kb``, ``mb``, ``gb``; empty for a plain number."""
    percent: float | None = None
    """The N of ``p(N)``."""
    window_s: int | None = None
    """The length of the sliding window; None if the threshold covers the whole run."""
    scenario: str | None = None
    """None if the threshold applies to all scenarios."""
    abort: bool = False
    """Whether the run ends as soon as the threshold fails."""
    request: str = ""
    """The locustfile request name to select; empty for all requests."""
    is_optional: bool = False
    """Whether a run may skip this limit on write downtime if nothing wrote, since another scenario checks it."""

    def __str__(self) -> str:
        before = f"{self.scenario}: " if self.scenario is not None else ""
        window = f"[{self.window_s}s]" if self.window_s is not None else ""
        number = format(self.amount.normalize(), "f")
        abort = " abort" if self.abort else ""
        return f"{before}{self.aggregate_name}{window}{self.operator}{number}{self.unit}{abort}"

    @property
    def aggregate_name(self) -> str:
        """The metric with its aggregation, such as ``write.p(99)``."""
        argument = f"({self.percent:.7g})" if self.percent is not None else ""
        name = f"{{name:{self.request}}}" if self.request else ""
        return f"{self.metric}{name}.{self.aggregation}{argument}"

    @property
    def definition(self) -> Metric:
        """The `Metric` that ``metric`` names, limited to the requests named ``request`` if that is set."""
        metric = METRICS_BY_NAME[self.metric]
        return replace(metric, selection=NamedRequests(self.request)) if self.request else metric

    @property
    def as_percentile(self) -> float | None:
        """The aggregation as a percentile (0 for ``min``); None if it is not one."""
        return {"min": 0.0, "med": 50.0, "max": 100.0}.get(self.aggregation, self.percent)

    @property
    def measured_in(self) -> Unit:
        """The unit of the measured value and of `limit`."""
        return self.definition.units[self.aggregation]

    @property
    def limit(self) -> float:
        """The limit converted to `measured_in`."""
        if self.measured_in is Unit.MICROSECONDS:
            return float(self.amount * _MICROSECONDS_PER_UNIT[self.unit or "ms"])
        if self.measured_in is Unit.SECONDS:
            return float(self.amount * _MICROSECONDS_PER_UNIT[self.unit] / _MICROSECONDS_PER_UNIT["s"])
        if self.measured_in is Unit.BYTES:
            return float(self.amount * _BYTES_PER_UNIT[self.unit])
        return float(self.amount / 100 if self.unit == "%" else self.amount)

    def passes(self, value: float) -> bool:
        return OPERATORS[self.operator](value, self.limit)


def parse(text: str, workload: str = "", *more_workloads: str) -> Threshold:
    """Parse a threshold, which may name a built-in scenario, a preset, or one of the user's own scenarios, whose
    names are the further arguments. Raises ThresholdError."""
    return _Parser(text, (workload, *more_workloads)).parse_threshold()


def parse_saved(expression: str) -> Threshold:
    """Parse a threshold of a finished run, whatever workload it names. Raises ThresholdError."""
    return parse(expression, expression.partition(":")[0])


class _Parser:
    """Reads a threshold from left to right. Each ``_parse_`` method consumes one rule of the grammar."""

    def __init__(self, text: str, workloads: Iterable[str]) -> None:
        self._workloads = tuple(filter(None, (*(preset.name for preset in scenarios.PRESETS), *workloads)))
        self._original_text = text
        self._text = text.lower()
        self._selected_request_name = ""
        self._position = 0

    def parse_threshold(self) -> Threshold:
        scenario = self._parse_scenario()
        metric, aggregation, percent = self._parse_metric_and_aggregation()
        window_s = self._parse_window_seconds(metric)
        sign = self._parse_operator()
        amount, unit = self._parse_amount_and_unit(metric.units[aggregation])
        abort = self._parse_abort_flag()
        return Threshold(
            metric.name,
            aggregation,
            sign,
            amount,
            unit,
            percent,
            window_s,
            scenario,
            abort,
            self._selected_request_name,
        )

    def _error(self, why: str, at: int | None = None) -> ThresholdError:
        return ThresholdError(self._text, self._position if at is None else at, why)

    def _skip_spaces(self) -> int:
        """Skip spaces and tabs, and return the new position."""
        while self._text.startswith((" ", "\t"), self._position):
            self._position += 1
        return self._position

    def _take(self, token: str | re.Pattern[str]) -> str:
        """Skip spaces, then consume and return the token; empty if it does not match."""
        self._skip_spaces()
        if isinstance(token, str):
            found = token if self._text.startswith(token, self._position) else ""
        else:
            match = token.match(self._text, self._position)
            found = match[0] if match is not None else ""
        self._position += len(found)
        return found

    def _parse_scenario(self) -> str | None:
        at = self._skip_spaces()
        match = _SCENARIO_RE.match(self._text, at)
        if match is None:
            return None
        self._position = match.end()
        name = match[1].strip()
        if name == ALL_SCENARIOS:
            return None
        if not is_built_in_scenario(name) and not self._is_workload(name):
            known = (*scenarios.builtin_names(), scenarios.DRILL_NAME, ALL_SCENARIOS, *self._workloads)
            raise self._error(f"there is no such scenario; {_did_you_mean_text(name, known)}", at)
        return name

    def _is_workload(self, name: str) -> bool:
        """Return whether the name is that of a known workload, with whatever number of users."""
        with_one_user = scenarios.name_with_users(name, 1)
        return any(scenarios.name_with_users(workload, 1) == with_one_user for workload in self._workloads)

    def _parse_metric_and_aggregation(self) -> tuple[Metric, str, float | None]:
        """Return (metric, aggregation name, the N of ``p(N)`` or None)."""
        start = self._skip_spaces()
        # A metric's name may have dots itself, so only the last word is the aggregation.
        words: list[str] = []
        while True:
            last_word_at = self._skip_spaces()
            word = self._take(_WORD_RE)
            if not word:
                raise self._error("a metric is expected, such as write.p(99)")
            words.append(word)
            if self._text.startswith("{", self._position):
                self._parse_request_name(".".join(words))
            if not self._take("."):
                break
        aggregation = words.pop()
        name = ".".join(words) or self._metric_for_lone_word(aggregation, start)

        metric = METRICS_BY_NAME.get(name)
        if metric is None:
            hint = _did_you_mean_text(name, METRICS_BY_NAME)
            raise self._error(f"there is no metric {quote_input(name)}; {hint}", start)
        if aggregation not in metric.units:
            hint = _did_you_mean_text(aggregation, metric.aggregation_labels)
            raise self._error(f"{name} has no {quote_input(aggregation)}; {hint}", last_word_at)
        percent = self._parse_percentile() if aggregation == PERCENTILE else None
        return metric, aggregation, percent

    def _metric_for_lone_word(self, word: str, at: int) -> str:
        """Return the default metric if the word is one of its aggregations, as in ``p(99)<50``; else raise."""
        if word != "count" and word in METRICS_BY_NAME[_DEFAULT_METRIC].units:
            return _DEFAULT_METRIC
        if word in METRICS_BY_NAME:
            allowed = ", ".join(METRICS_BY_NAME[word].aggregation_labels)
            raise self._error(f"{word} needs an aggregation after a dot: one of {allowed}")
        raise self._error(f"it must follow a metric and a dot; {_did_you_mean_text('', METRICS_BY_NAME)}", at)

    def _parse_request_name(self, metric: str) -> None:
        match = _NAME_RE.search(self._original_text)  # where the name still has its capitals
        if metric not in _METRICS_WITH_NAMES or not self._take(_NAME_RE) or match is None or not match[1].strip():
            raise self._error("a request name is written requests{name:NAME}.p(99) or failures{name:NAME}.rate")
        self._selected_request_name = match[1].strip()

    def _parse_percentile(self) -> float:
        """Parse the number after the ``p`` of ``p(99.9)`` or ``p99.9``.

        A number between 0 and 1 is refused, though it is a valid percentile. Whoever writes ``p(0.99)<5ms`` may mean
        the p99, and the limit would then pass on the fastest 1 % of the requests.
        """
        has_bracket = self._take("(")
        at = self._skip_spaces()
        number = self._take(_PERCENTILE_RE).replace(",", ".")
        if not (has_bracket or number):
            raise self._error("a percentile is written p(99)")
        too_fine = len(number.partition(".")[2]) > _MAX_PERCENT_DECIMALS
        if not number or too_fine or float(number) > 100:
            raise self._error("a percentile is a number from 0 to 100 with at most 4 decimals, such as p(99.9)", at)
        if 0 < float(number) < 1:
            why = f"{number} can mean p({float(number) * 100:g}) or less than 1 %; a percentile is 0, or from 1 to 100"
            raise self._error(why, at)
        if has_bracket and not self._take(")"):
            raise self._error("the percentile's bracket is not closed by )")
        return float(number)

    def _parse_window_seconds(self, metric: Metric) -> int | None:
        at = self._skip_spaces()
        if not self._take("["):
            return None
        if not metric.supports_windows:
            with_windows = ", ".join(known.name for known in METRICS_BY_NAME.values() if known.supports_windows)
            raise self._error(f"{metric.name} has no windows; these have: {with_windows}", at)
        match = re.compile(r"([0-9]{1,4}) *s *\]").match(self._text, self._position)
        if match is None or not 1 <= int(match[1]) <= MAX_WINDOW_S:
            raise self._error(f"a window is whole seconds from 1 to {MAX_WINDOW_S}, such as [10s]", at)
        self._position = match.end()
        return int(match[1])

    def _parse_operator(self) -> str:
        if self._take("==="):
            return "=="  # k6 has both with the same meaning
        sign = next((sign for sign in OPERATORS if self._take(sign)), "")
        if not sign:
            raise self._error(f"one of {' '.join(OPERATORS)} is expected")
        return sign

    def _parse_amount_and_unit(self, measured_in: Unit) -> tuple[Decimal, str]:
        start = self._skip_spaces()
        number = self._take(_NUMBER_RE)
        try:
            amount = numbers.parse_number(number, whole=measured_in is Unit.COUNT)
        except ValueError as error:
            raise self._error(str(error), start) from None
        if amount is None:
            raise self._error("a number is expected, such as 50 or 0.5", start)
        unit = self._parse_unit(measured_in)
        if measured_in is Unit.SHARE and amount > (100 if unit else 1):
            raise self._error("a share is 0 to 1, or 0 % to 100 %", start)
        if measured_in is Unit.SHARE and amount == 1 and not unit:
            raise self._error("1 can mean 1% or all, which is 100%; write one of these", start)
        return amount.normalize(), unit

    def _parse_unit(self, measured_in: Unit) -> str:
        number_end = self._position
        follows_space = self._text.startswith((" ", "\t"), number_end)
        unit = self._take(_UNIT_RE)
        if unit == "abort" and follows_space:  # that is the flag, which is read later
            self._position = number_end
            unit = ""
        allowed = _UNITS.get(measured_in, ())
        if unit and unit not in allowed:
            why = f"{quote_input(unit)} is not a unit of this metric; its unit is {_choice_text(allowed)}"
            raise self._error(why, self._position - len(unit))
        if measured_in in (Unit.SECONDS, Unit.BYTES) and not unit:
            what = "time" if measured_in is Unit.SECONDS else "size"
            raise self._error(f"a {what} needs its unit: {', '.join(allowed)}", number_end)
        return unit

    def _parse_abort_flag(self) -> bool:
        abort = bool(self._take("abort"))
        if self._skip_spaces() < len(self._text):
            raise self._error("only abort is allowed here")
        return abort


def is_built_in_scenario(name: str) -> bool:
    """Return whether ``name`` names the election drill, or a built-in scenario with any user count (``write-25u``)."""
    if name == scenarios.DRILL_NAME:
        return True
    suffix = re.search(r"-([1-9][0-9]{0,5})u$", name)
    if suffix is None:
        return False
    users = int(suffix[1])
    return any(scenarios.name_with_users(built_in, users) == name for built_in in scenarios.builtin_names())


def _choice_text(units: Sequence[str]) -> str:
    if len(units) > 1:
        return f"one of {', '.join(units)}"
    return units[0] if units else "none"


def _did_you_mean_text(word: str, known: Iterable[str]) -> str:
    names = tuple(known)
    close = closest(word, names) if word else None
    if close:
        return f"did you mean {close}? Known: {', '.join(names)}"
    return f"known: {', '.join(names)}"
