"""How a feature declares an action, with its places in the key table, the key bar, the menu and the help."""

from dataclasses import dataclass
from enum import Enum, auto
from typing import NamedTuple, override

from confman_tui.tui.keys.action import Action


class Needs(Enum):
    """What an action needs of the session."""

    NOTHING = auto()
    CLUSTER = auto()
    IDLE_CLUSTER = auto()


class Obstacle(NamedTuple):
    text: str
    """The sentence that says why the key does nothing now."""
    short_text: str = ""
    """The same in a few words, for an action in the menu."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FeatureAction(Action):
    """An action that `DashboardFeature.act` does."""

    follows: str
    """The ID of the core's action after which it is listed. Several keep the order of their features."""
    short_help: str
    """Fits a column of the help dialog."""
    search_words: str
    """What people type for it in the command palette, and neither its label nor its help has."""
    needs: Needs = Needs.NOTHING
    opens_form: bool = True
    first_step_after: str = ""
    """The ID of the action after which the help lists it under "Start here"; empty if it is not listed there."""
    menu_text: str = ""
    """Its description in the menu before the first run; empty if it is not in the menu."""
    main_label: str = ""
    """The label of its fixed place in the key bar; empty if it has none."""
    feature_name: str = ""
    """Filled in by the key table."""

    @property
    @override
    def command(self) -> str:
        return f"feature({self.id!r})"


OPEN_RESULT = FeatureAction(
    "rounds",
    "v",
    "drill results",
    "The result of the drill, hunt or experiment",
    "Elections",
    rank=10,
    follows="election",
    short_help="Result of drill, hunt, experiment",
    search_words="failover table",
    opens_form=False,
)
"""The one key of all features that have a result dialog of their own. It opens a runner's result if the dashboard
shows one, and is otherwise the first such feature's."""
