"""The sources of settings (flag, environment, file, default), and their order: the higher rank wins."""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from enum import IntEnum

import msgspec

from confman_tui.core.errors import UsageError
from confman_tui.settings.command_table import CommandTraits
from confman_tui.settings.options import BY_NAME, Settings


class Rank(IntEnum):
    DEFAULT = 0
    REMEMBERED = 1
    """The theme last chosen in the TUI."""
    FILE = 2
    ENVIRONMENT = 3
    FROM_ENV_FLAG = 4
    """An ``etcdctl`` or ``consul`` environment variable, read because of ``--from-env``."""
    FLAG = 5


@dataclass(frozen=True, slots=True)
class Origin:
    """Where a setting's value came from, and its unparsed text."""

    rank: Rank
    where: str
    """The source as text: ``flag``, the variable's name, the file's path or ``default``."""
    text: str | None = field(repr=False)
    """The value as it was written; None: not set."""

    def label(self, name: str) -> str:
        """Name a setting's source for the start of a message: its flag, its variable, or the file and key."""
        if self.rank is Rank.FLAG:
            return f"--{name}"
        return f"{self.where}: {name}" if self.rank is Rank.FILE else self.where


class SettingsDraft(msgspec.Struct):
    """The settings while they are resolved: they may still contradict one another. The methods take a setting's
    ``name``, which is its flag without dashes."""

    settings: Settings
    """Change it with `dataclasses.replace`, whose field names and types mypy checks."""
    origins: dict[str, Origin]

    @property
    def traits(self) -> CommandTraits:
        return self.settings.traits

    def rank(self, name: str) -> Rank:
        return self.origins[name].rank

    def is_given(self, name: str) -> bool:
        """Return whether the user set the value in any source, even if to its default."""
        return self.rank(name) is not Rank.DEFAULT and self.origins[name].text is not None

    def refuse_flags(self, names: Iterable[str], message: str) -> None:
        """Raise UsageError if any of these settings is given as a flag; ``{flag}`` in ``message`` names it."""
        for name in names:
            if self.given_as_flag(name):
                raise UsageError(message.format(flag=f"--{name}"))

    def given_as_flag(self, name: str) -> bool:
        return self.rank(name) is Rank.FLAG

    def source_label(self, name: str) -> str:
        return self.origins[name].label(name)

    def set_value(self, name: str, text: str | None) -> None:
        """Set a setting from a valid text, and keep its origin."""
        self.settings = replace(self.settings, **BY_NAME[name].field_values(text))

    def use_default(self, name: str, rank: Rank, why: str) -> None:
        """Reset a setting to its default, and record ``rank`` and ``why`` as the origin of that value."""
        self.set_value(name, BY_NAME[name].default)
        self.origins[name] = Origin(rank, why, None)
