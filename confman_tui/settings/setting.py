"""The definition of a setting. The `options` package has all settings."""

import re
from collections.abc import Callable
from dataclasses import MISSING, dataclass, field
from typing import Any

from confman_tui.settings import values

PROGRAM = "confman-tui"
ENV_PREFIX = "CONFMAN_BENCH_"


@dataclass(frozen=True, slots=True)
class Saved:
    """Marks a run's parameter as saved in ``run.json``. Runs that differ in it are compared only with ``--anyway``."""

    label: str = ""
    """The parameter's name in a list of differences; empty if comparisons have a rule of their own for it."""
    template: str = "{}"
    if_unset: str | None = None
    """The text for a saved value of None; None if that means unknown or not applicable, which matches any value."""
    is_minor: bool = False
    """Whether a difference only adds a note to the comparison."""


def _typed_text(value: Any) -> str:
    return f"{value:.10g}" if isinstance(value, float) else str(value)


@dataclass(frozen=True, slots=True)
class Editable:
    """Gives a run's parameter a field in the dashboard's form, with a placeholder for while the field is empty."""

    hint: str
    placeholder: str
    steps_field: str = ""
    """The field that holds the steps of a series if the user gives several values."""
    format: Callable[[Any], str] = _typed_text


@dataclass(frozen=True, slots=True)
class Setting:
    """How one field of `Settings` can be set: by flag, environment variable, settings file or default. ``short`` is its
    one-letter flag, and ``commands`` are the commands that accept it."""

    field: str
    name: str
    """The flag without its dashes, and the key in the settings file."""
    metavar: str
    """The placeholder of the value in ``--help``; empty for a switch."""
    group: str
    """The heading under which ``--help`` lists it."""
    commands: frozenset[str]
    parse: Callable[[str], Any]
    """Parses the text, or raises ValueError with a message to follow the setting's name ("must be …")."""
    default: str | None
    """The default as text; None: not set."""
    help: str
    short: str = ""
    alias: str = ""
    """A second flag, as other tools spell it; also accepted as a key of the settings file."""
    many: bool = False
    """Whether the flag is repeatable; the value is then a tuple."""
    keeps_commas: bool = False
    """Whether a repeatable flag's value may contain commas."""
    listed: bool = False
    """Whether the value is a comma-separated list, which the settings file may also give as an array."""
    by_scenario: bool = False
    """Whether the settings file may give a table of values, keyed by scenario name or ``all``."""
    flag_only: bool = False
    """Whether only a flag can set the value, because it applies to one invocation."""
    secret: bool = False
    bare: str = ""
    """The value if the flag is given without one; empty: the flag needs a value."""
    env_only: bool = False
    """Whether only the environment can set this secret: other users can see flags, and a file would keep it on disk."""
    in_file: bool = False
    """Whether the settings file may set it although it is ``env_only``."""
    saved: Saved | None = None
    editable: Editable | None = None

    def split_values(self, text: str) -> list[str]:
        """Split a text at the commas between values; in thresholds, not at decimal commas or within braces."""
        return re.split(r",(?!\s*\d|[^{]*\})", text) if self.by_scenario else text.split(self.separator)

    def field_values(self, text: str | None) -> dict[str, Any]:
        """Parse a text into the fields of `Settings` that it sets, or raise ValueError. A list that makes a series sets
        two: the first value, and the steps."""
        if self.many:
            parts = self.split_values(text) if text is not None else []
            return {self.field: tuple(map(self.parse, parts))}
        if text is None:
            return {self.field: None, self.steps_field: ()} if self.steps_field else {self.field: None}
        value = self.parse(text)
        if self.steps_field:
            return {self.field: value[0], self.steps_field: value if len(value) > 1 else ()}
        return {self.field: value}

    @property
    def steps_field(self) -> str:
        """The field for the steps of a series; empty if the setting makes none."""
        return self.editable.steps_field if self.editable else ""

    @property
    def separator(self) -> str:
        """What joins the values of a repeated flag into one text; no argument can contain a NUL."""
        return "\0" if self.keeps_commas else ","

    @property
    def flag(self) -> str:
        return f"--{self.name}"

    @property
    def spellings(self) -> list[str]:
        """The flag, and its short form and alias if it has them."""
        return [flag for flag in (self.flag, self.short, self.alias) if flag]

    @property
    def env_variable(self) -> str | None:
        return None if self.flag_only else ENV_PREFIX + self.name.upper().replace("-", "_")

    @property
    def switch(self) -> bool:
        """Whether the setting is an on/off flag that takes no value."""
        return not self.metavar


def setting(
    group: str,
    usage: str,
    commands: frozenset[str],
    help: str,
    parse: Callable[[str], Any] = values.boolean,
    default: str | None = None,
    *,
    repr: bool = True,
    initial: Any = MISSING,
    **attributes: bool | str | Saved | Editable,
) -> Any:
    """Declare a settable field of `Settings`, with the arguments of `Setting`. ``usage`` is the flag with its metavar
    (``--wait TIME``); a flag alone is a switch, off by default. Pass ``repr=False`` for possible secrets.
    ``initial`` is the value of a field that is not resolved from settings, as in an event that lacks it."""
    flag, _, metavar = usage.partition(" ")
    described: dict[str, Any] = {
        "name": flag.removeprefix("--"),
        "metavar": metavar,
        "group": group,
        "commands": commands,
        "parse": parse,
        "default": default if metavar else "false",
        "help": help,
        **attributes,
    }
    return field(default=initial, metadata=described, repr=repr)
