"""The sources of settings (flag, environment, file, default), and their order: the higher rank wins."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import IntEnum
from typing import Any

from confman_tui.settings.options import BY_NAME


class Rank(IntEnum):
    """Where a value came from; the higher one wins."""

    DEFAULT = 0
    REMEMBERED = 1
    """The theme last chosen in the TUI."""
    FILE = 2
    ENVIRONMENT = 3
    CHOSEN = 4
    """The variables that ``--from-env`` reads."""
    FLAG = 5


@dataclass(frozen=True, slots=True)
class Origin:
    """Where one value came from."""

    rank: Rank
    where: str
    """In words: ``flag``, the variable's name, the file's path, ``default``."""
    text: str | None = field(repr=False)
    """As it was written; None: not set."""


@dataclass(slots=True)
class Draft:
    """Values before they become `Settings`: they may still contradict one another."""

    command: str
    values: dict[str, Any]
    """Per field of `Settings`."""
    origins: dict[str, Origin]
    """Per setting's name."""

    def rank(self, name: str) -> Rank:
        return self.origins[name].rank

    def given_as_flag(self, name: str) -> bool:
        return self.rank(name) is Rank.FLAG

    def source(self, name: str) -> str:
        """Name a setting's source for the start of a message: its flag, its variable, or the file and key."""
        origin = self.origins[name]
        if origin.rank is Rank.FLAG:
            return f"--{name}"
        return f"{origin.where}: {name}" if origin.rank is Rank.FILE else origin.where

    def use_default(self, name: str, rank: Rank, why: str) -> None:
        """Replace the value with the default, because of a setting of this rank."""
        setting = BY_NAME[name]
        self.values[setting.field] = None if setting.default is None else setting.parse(setting.default)
        self.origins[name] = Origin(rank, why, None)
