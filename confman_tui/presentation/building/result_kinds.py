"""`ResultPages`: how a kind of result is shown. The functions here show any result, by asking its kind."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import Any, NamedTuple, override

from confman_tui.feature import feature_named
from confman_tui.presentation.building.ci_cases import scenario_cases, series_cases
from confman_tui.presentation.building.headline import scenarios_headline, series_headline
from confman_tui.presentation.building.run_pages import scenarios_page
from confman_tui.presentation.building.series_page import series_page
from confman_tui.presentation.building.tiles import impact_tiles
from confman_tui.presentation.page import Headline, ResultPage, TestCase, Tile
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.series import RunSeries
from confman_tui.results.tree import AnyResult


class RowOfResult(NamedTuple):
    """What a result's row shows, in the table of all that a session of the dashboard has run."""

    impact: Sequence[Tile]
    """Begins with write downtime, client stall, failed requests and lost writes."""
    measured: ScenarioResult | None = None
    """The run whose throughput and latency stand for the result; None if no one run does."""
    rate_text: str = ""
    """Replaces that run's throughput."""


class ResultPages[Parent: ParentResult](ABC):
    @abstractmethod
    def page(self, result: Parent) -> ResultPage: ...

    @abstractmethod
    def headline(self, result: Parent) -> Headline:
        """Return the headline of `page`, which is much cheaper than the whole."""

    @abstractmethod
    def test_cases(self, result: Parent) -> list[TestCase]: ...

    @abstractmethod
    def row(self, result: Parent) -> RowOfResult: ...


class SeriesPages(ResultPages[RunSeries]):
    @override
    def page(self, result: RunSeries) -> ResultPage:
        return series_page(result)

    @override
    def headline(self, result: RunSeries) -> Headline:
        return series_headline(result)

    @override
    def test_cases(self, result: RunSeries) -> list[TestCase]:
        return series_cases(result)

    @override
    def row(self, result: RunSeries) -> RowOfResult:
        return RowOfResult(impact_tiles(result.results))


def _pages_of(result: ParentResult) -> ResultPages[Any]:
    return feature_named(result.feature_name).pages() or SeriesPages()


def page_of(result: AnyResult) -> ResultPage:
    return scenarios_page([result]) if isinstance(result, ScenarioResult) else _pages_of(result).page(result)


def headline_of(result: AnyResult) -> Headline:
    return scenarios_headline([result]) if isinstance(result, ScenarioResult) else _pages_of(result).headline(result)


def cases_of(result: AnyResult) -> list[TestCase]:
    if isinstance(result, ScenarioResult):
        return scenario_cases(result, result.name)
    return _pages_of(result).test_cases(result)


def row_of(result: AnyResult) -> RowOfResult:
    if isinstance(result, ScenarioResult):
        return RowOfResult(impact_tiles([result]), result)
    return _pages_of(result).row(result)
