"""A value is read alike wherever it is typed: as a flag, in the environment, in the settings file and in a dialog."""

import json
from collections.abc import Callable

import pytest
from hypothesis import given
from hypothesis import strategies as st
from textual.widgets import Input

from confman_tui.core.errors import UsageError
from confman_tui.settings import Settings, resolve
from confman_tui.settings.options import BY_NAME
from confman_tui.tui.screens.forms import FormDialog
from tests.support.screen import open_screen

pytestmark = pytest.mark.heavy

DIALOGS = {
    "u": (
        *("users", "rate", "duration", "payload", "warmup", "repeat", "routing", "keepalive", "count"),
        *("reads", "request-timeout", "label"),
    ),
    "e": ("rounds",),
    "n": ("entries",),
}
"""The fields of the dialog that each key opens."""
NUMBERS = st.from_regex(r"[0-9]{1,6}([.,][0-9]{1,3})?( ?(s|ms|m|min|h|K|KB|kb|MB|/s))?", fullmatch=True)
TEXTS = st.one_of(
    NUMBERS,
    st.sampled_from(["healthy", "round-robin", "pinned", "leader", "followers"]),
    st.builds(
        lambda parts, gap: gap.join(parts), st.lists(NUMBERS, min_size=2, max_size=4), st.sampled_from([",", ", "])
    ),
    st.text("0123456789., KMBsminh/-+ex", min_size=1, max_size=9),
).filter(str.strip)


WAYS: dict[str, Callable[[object], object]] = {
    "u": lambda got: (
        *(got.users, got.user_steps, got.rate, got.duration_s, got.payload_bytes, got.payload_steps),  # type: ignore[attr-defined]
        *(got.warmup_s, got.repeat, got.routing, got.keepalive_s, got.count),  # type: ignore[attr-defined]
        *(got.reads, got.request_timeout_s, got.label),  # type: ignore[attr-defined]
    ),
    "e": lambda got: got.rounds if isinstance(got, Settings) else got[1],  # type: ignore[index]
    "n": lambda got: got.entries if isinstance(got, Settings) else got,
}
"""What counts of the settings, or of the dialog's answer."""


def read_alike(dialog, key, file):
    """Each value, in each field of this dialog."""
    fields = {str(item.id): item for item in dialog.query(Input)}
    assert set(fields) == set(DIALOGS[key])

    def read(source, way):
        """The value, or what is wrong with it."""
        try:
            return WAYS[key](way())
        except (UsageError, ValueError) as error:
            start, _, sentence = str(error).rpartition(f"{source}: ")
            return (start, sentence.replace("--", ""))

    @given(st.sampled_from(DIALOGS[key]), TEXTS)
    def hold(name, text):
        for other, field in fields.items():
            field.value = text if other == name else ""
        variable = str(BY_NAME[name].env_variable)
        file.write_text(f"{name} = {json.dumps(text)}\n")
        flag = read(f"--{name}", lambda: resolve("bench", {name: text}, {}).settings)
        assert read(variable, lambda: resolve("bench", {}, {variable: text}).settings) == flag
        assert read(f"{file}: {name}", lambda: resolve("bench", {}, {}, file).settings) == flag
        assert read(name, dialog.read_form) == flag

    hold()


async def test_flag_environment_file_and_dialog_read_each_value_alike(tmp_path):
    async with open_screen(tmp_path) as board:
        for key in DIALOGS:
            await board.press(key)
            assert isinstance(board.app.screen, FormDialog)
            read_alike(board.app.screen, key, tmp_path / "settings.toml")
            await board.press("escape")
