"""The user's command line with one more endpoint, for a leader whose address was not given."""

from collections.abc import Iterator, Sequence

from confman_tui.clients.addresses import parse_nodes
from confman_tui.core.errors import UsageError
from confman_tui.core.secret import hide_in_output
from confman_tui.core.text.shell_line import shell_line
from confman_tui.settings import Settings
from confman_tui.settings.options import BY_NAME
from confman_tui.settings.setting import PROGRAM
from confman_tui.settings.setting_secrets import shown_assignment, shown_setting


def command_with_node(settings: Settings, nodes: Sequence[str], new_node: str) -> tuple[str, list[str]]:
    """Return the command, and the secrets that were typed and that it leaves out. It is empty if ``--nodes`` would not
    take ``new_node``, which is a server's text. The environment and the settings file apply to it as they did."""
    if any(node.startswith("https://") for node in nodes):
        # a server's reply must not make the user send the credentials in clear text
        new_node = new_node.replace("http://", "https://", 1)
    endpoints = ",".join((*nodes, new_node))
    try:
        if parse_nodes(endpoints) != (*nodes, new_node):
            return "", []
    except UsageError:
        return "", []
    words = [PROGRAM, *settings.traits.words, "--nodes", endpoints, *_other_flags(settings)]
    secrets = (BY_NAME[name] for name in settings.typed_flags if BY_NAME[name].secret or name.endswith("-cmd"))
    names = ["the words after --" if setting.env_only else setting.flag for setting in secrets]
    return shell_line(map(hide_in_output, words)), names


def _other_flags(settings: Settings) -> Iterator[str]:
    flags = dict(settings.typed_flags)
    if settings.context:  # --nodes would turn a default context off
        flags["context"] = settings.context
    for name, value in flags.items():
        setting = BY_NAME[name]
        if setting.secret or name == "nodes" or name.endswith("-cmd"):
            continue
        if isinstance(value, bool):
            yield setting.flag if value else f"{setting.flag}=no"
            continue
        for text in [value] if isinstance(value, str) else value:
            key, equals, assigned = text.partition("=")
            is_assignment = name == "system-option" and equals
            shown = shown_assignment(name, key, assigned) if is_assignment else shown_setting(name, text)
            yield from [f"{setting.flag}={shown}"] if shown.startswith("-") else [setting.flag, shown]
