"""The dialog for the settings of the next runs: users, rate, duration, payload, warm-up, repeats and routing."""

from __future__ import annotations

from textual.app import ComposeResult
from textual.widgets import Input

from confman_tui.session.events import ConfigurationChanged
from confman_tui.settings import Settings, from_fields
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.forms import FormDialog


def _number_text(value: float | None) -> str:
    return "" if value is None else f"{value:.10g}"


def _exact_size_text(size: int) -> str:
    for unit, factor in (("MB", 1024 * 1024), ("KB", 1024)):
        if size % factor == 0:
            return f"{size // factor}{unit}"
    return f"{size}B"


class OverridesDialog(FormDialog[Settings]):
    """The form for the next runs' settings. Each field accepts what its flag accepts; empty means the default."""

    SUBMIT_LABEL = "apply"
    CANCEL_LABEL = "cancel"

    def __init__(self, config: ConfigurationChanged) -> None:
        super().__init__()
        self._current_config = config

    def compose(self) -> ComposeResult:
        present = self._current_config
        users = ", ".join(map(str, present.user_steps)) or _number_text(present.users)
        rate = ", ".join(map(str, present.rate_steps)) or _number_text(present.rate)
        payload = ", ".join(map(_exact_size_text, present.payload_steps)) or _exact_size_text(present.payload_bytes)
        with Box("settings of the next runs", "tab · enter · esc"):
            yield from self.compose_field("users", users, "1, 10, 50: a series", "per scenario")
            yield from self.compose_field("rate", rate, "req/s; 100, 200: a series", "closed loop")
            yield from self.compose_field(
                "duration", _number_text(present.duration_s), "such as 30 or 2m", "per scenario"
            )
            yield from self.compose_field("payload", payload, "10, 1KB, 1MB: a series", "1KB")
            yield from self.compose_field("warmup", _number_text(present.warmup_s), "seconds, not measured", "0")
            yield from self.compose_field("repeat", str(present.repeat), "runs of each scenario", "1")
            yield from self.compose_field("routing", present.routing or "", "round-robin, pinned", "healthy")
            yield from self.compose_field(
                "keepalive", _number_text(present.keepalive_s), "round-robin timeout, s", "40"
            )
            yield from self.compose_buttons()

    def on_mount(self) -> None:
        self.query_one("#users").focus()

    def read_form(self) -> Settings:
        return from_fields({str(item.id): item.value for item in self.query(Input)})
