"""Explains a flag by its row in settings.md, and leads to the section of the manual that says more about it."""

import re
from collections.abc import Iterator

import msgspec

from confman_tui import docs

FLAGS_PAGE = "settings"
_TABLE = re.compile(r"^### (.+)\n\n\| flag \| description \| commands \|\n\|-.*\n((?:\|.*\n)+)", re.MULTILINE)
"""A table of flags. The groups are its heading and its rows."""
_FLAG = re.compile(r"(?<![\w-])--?[a-zA-Z][\w-]*")
_ALIAS = re.compile(r"; alias (--[\w-]+)")
_COMMAND_LINE_ONLY = " \N{DAGGER}"
"""The mark of a flag that has no variable and no key in the settings file."""
_GROUPS_OF_COMMANDS = {
    "*run*": "the dashboard, --headless",
    "*load*": "the dashboard, --headless, drill, capacity, sweep",
}


class _FlagRow(msgspec.Struct, frozen=True):
    table_anchor: str
    usage: str
    """Such as ``-u, --users N[,N…]``."""
    description: str
    commands: str

    @property
    def flags(self) -> list[str]:
        """The row's long and short flag, and its alias."""
        return _FLAG.findall(self.usage) + _ALIAS.findall(self.description)


def explain_flag(words: str) -> docs.Explanation | None:
    """Return the row of the flag that the words name. It leads to the section that the aliases' file gives for the
    flag, or else to the row's table.

    Hyphens, underscores and spaces don't matter in a long flag, so ``keep-alive`` finds ``--keepalive``. A short flag
    needs its hyphen: ``-u``.
    """
    if FLAGS_PAGE not in docs.topics():
        return None
    for row in _rows():
        if any(_names_flag(words, flag) for flag in row.flags):
            return _explanation_of(row)
    return None


def _names_flag(words: str, flag: str) -> bool:
    if not flag.startswith("--"):
        return words == flag.lower()
    return re.sub("[-_ ]", "", words) == flag.replace("-", "")


def _rows() -> Iterator[_FlagRow]:
    for heading, rows in _TABLE.findall(docs.read_page(FLAGS_PAGE)):
        for line in rows.splitlines():
            plain = line.replace("`", "").removeprefix("| ").removesuffix(" |")
            usage, description, commands = (cell.replace(r"\|", "|") for cell in plain.split(" | "))
            yield _FlagRow(docs.anchor_of(heading), usage, description, commands)


def _explanation_of(row: _FlagRow) -> docs.Explanation:
    sections = [section for section, flags in docs.read_aliases()["flags"].items() if set(flags) & set(row.flags)]
    topic, _, anchor = (sections[0] if sections else f"{FLAGS_PAGE}#{row.table_anchor}").partition("#")

    commands = ", ".join(_GROUPS_OF_COMMANDS.get(name, name) for name in row.commands.split(", "))
    text = f"{docs.without_links(row.description)}\nFor: {commands}."
    if row.usage.endswith(_COMMAND_LINE_ONLY):
        text += " Only on the command line."
    return docs.Explanation(row.usage.removesuffix(_COMMAND_LINE_ONLY), text, topic, anchor)
