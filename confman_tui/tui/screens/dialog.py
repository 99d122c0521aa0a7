"""The base of all dialogs: a framed box in the middle that scrolls and closes with escape."""

from typing import ClassVar, Protocol, cast

from rich.style import Style
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content
from textual.screen import ModalScreen
from textual.strip import Strip
from textual.widgets import Static

from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.border import CLOSE, SCROLL, BorderKeys, border_line
from confman_tui.tui.text import clean
from confman_tui.tui.textual_hacks import ScreenUnderDialogs


class DialogHost(Protocol):
    """What dialogs need from the app."""

    @property
    def is_verbose(self) -> bool:
        """Whether this program's own diagnostics are shown."""

    def shown_key(self, action: str) -> str:
        """Return an action's key as it is displayed."""

    def copy(self, text: str, label: str) -> None:
        """Copy ``text`` to the clipboard, and report the outcome in a toast, where ``label`` describes the text."""


class Box(VerticalScroll):
    """A dialog's frame and content. Scrolls as a whole, buttons included, even while a field has the focus."""

    def __init__(self, title: str = "", keys: BorderKeys = (), *, wide: bool = False, id: str | None = None) -> None:
        super().__init__(id=id, classes="box wide" if wide else "box")
        self.border_title = Content(clean(title, 70))
        self.border_subtitle = border_line(keys)

    def on_resize(self) -> None:
        self.screen.refresh()  # its blank rows have changed


class Dialog[Result](ModalScreen[Result], ScreenUnderDialogs[Result]):
    """Base of all dialogs: a modal screen with keys to close, copy and take a screenshot."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "dismiss_dialog", "Close", show=False),
        Binding("f2", "app.picture", "Screenshot", show=False, id="picture"),
        Binding("c", "copy_text", "Copy", show=False, id="copy"),
        Binding("question_mark", "app.help", "Help", show=False, id="help"),
    ]

    def render_line(self, y: int) -> Strip:
        """Leave the rows beside the box blank: what is behind it would show there in pieces."""
        if any(isinstance(child, Box) and y in child.region.line_range for child in self.children):
            return Strip.blank(self.size.width, Style(bgcolor=self.styles.background.with_alpha(1.0).rich_color))
        return super().render_line(y)

    def action_dismiss_dialog(self) -> None:
        self.dismiss(None)

    def interrupt(self) -> None:
        """Handle ^C by closing the dialog."""
        self.dismiss(None)

    def action_copy_text(self) -> None:
        texts = [str(box.border_title or "") for box in self.query(Box)]
        texts += [item.content.plain for item in self.query(Static) if isinstance(item.content, Content)]
        text = "\n".join(line.rstrip() for part in texts for line in part.split("\n")).strip()
        lines = text.count("\n") + 1
        cast(DialogHost, self.app).copy(text, "1 line" if lines == 1 else f"{lines} lines")

    @property
    def border_keys(self) -> BorderKeys:
        """The key hints that are shown in the dialog's lower border."""
        app = cast(DialogHost, self.app)
        return SCROLL, (app.shown_key("copy"), "copy"), (app.shown_key("picture"), "screenshot"), CLOSE

    @property
    def theme_styles(self) -> ThemeStyles:
        return ThemeStyles(self.app.current_theme.dark)
