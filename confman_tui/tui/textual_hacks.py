"""All uses of Textual's private API; each docstring says which change in Textual would make the workaround unnecessary.
Written for Textual 8.2: importing this module raises UsageError if the installed version lacks a name that it needs,
and `tests/tui/test_textual_hacks.py` fails where a newer version behaves differently."""

import codecs
import io
import re
import sys
import time
import traceback
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import cache, cached_property, lru_cache, partial, wraps
from typing import Any, ClassVar, TextIO, cast

from rich.console import COLOR_SYSTEMS, Console, RenderableType
from rich.segment import Segment
from rich.style import Style
from textual.app import App, ScreenStackError
from textual.await_complete import AwaitComplete
from textual.color import BLACK, Color
from textual.content import Content
from textual.css.query import NoMatches
from textual.dom import DOMNode, NoScreen
from textual.driver import Driver
from textual.drivers import linux_driver
from textual.drivers.linux_driver import LinuxDriver
from textual.filter import LineFilter
from textual.geometry import Region
from textual.markup import parse_style
from textual.message import Message
from textual.message_pump import MessagePump
from textual.messages import Prune
from textual.screen import Screen, ScreenResultType
from textual.strip import Strip
from textual.style import Style as VisualStyle
from textual.widget import MountError, Widget

from confman_tui.core.errors import EXIT_CRASH, EXIT_INTERRUPTED
from confman_tui.core.private_names import has_attribute, require_private_names
from confman_tui.core.text.glyphs import drawable
from confman_tui.tui.terminal.escape_codes import SegmentWriter

PRIVATE_NAMES = (
    *(f"textual._xterm_parser:{name}" for name in ("BRACKETED_PASTE_START", "BRACKETED_PASTE_END")),
    *(f"textual._xterm_parser:XTermParser.{name}" for name in ("feed", "tick")),
    *(f"textual.app:App.{name}" for name in ("_exit", "_handle_exception", "_return_code", "_exception")),
    *(f"textual.app:App.{name}" for name in ("_exception_event", "_notifications", "_display", "_batch_count")),
    "textual.app:App._bindings",
    "textual.binding:BindingsMap.key_to_bindings",
    *(
        f"textual.message_pump:MessagePump.{name}"
        for name in ("_close_messages_no_wait", "_dispatch_message", "_is_mounted", "_message_queue")
    ),
    "textual._queue:Queue.ready_event",
    "asyncio:Event._waiters",
    *(f"textual.screen:Screen.{name}" for name in ("_compositor", "_layout_required", "_callbacks")),
    *(f"textual.drivers.linux_driver:{name}" for name in ("XTermParser", "getincrementaldecoder")),
    *(
        f"textual.drivers.linux_driver:LinuxDriver.{name}"
        for name in ("_app", "_loop", "_file", "_auto_restart", "_must_signal_resume", "_sigcont_application")
    ),
    "textual.drivers.linux_driver:LinuxDriver.run_input_thread",
)
"""The names without which the TUI can't run. Those of partial updates are optional."""
require_private_names("Textual", PRIVATE_NAMES, oldest="8.2.5", newest="8.2")

from textual._xterm_parser import BRACKETED_PASTE_END, BRACKETED_PASTE_START, XTermParser  # noqa: E402

try:
    from textual._compositor import Compositor, CompositorUpdate
except ImportError:
    Compositor = CompositorUpdate = object  # type: ignore[misc,assignment]

_PARTIAL_UPDATE_NAMES = {
    Compositor: ("render_partial_update", "visible_widgets", "_regions_to_spans", "_dirty_regions"),
    Widget: ("_get_style", "_set_dirty", "_dirty_regions", "_exchange_repaint_regions", "_repaint_required"),
    Screen: ("_compositor_refresh", "_dirty_widgets"),
}
SHUTDOWN_ERRORS = (MountError, NoMatches, NoScreen, ScreenStackError)
"""What Textual raises for widgets that are mounted or queried while the app is closing."""


@cache
def _partial_updates_possible() -> bool:
    """Return whether Textual has the private names that partial updates need. Without them, output is 4–6× larger."""
    return all(has_attribute(owner, name) for owner, names in _PARTIAL_UPDATE_NAMES.items() for name in names)


class CrashRecordingApp(App[int]):
    """Passes an unexpected exception to `handle_bug`, because Textual would end the app, and its traceback shows all
    variables, and so perhaps an API key. Also notes when a screen was first drawn. Unnecessary with public hooks."""

    crash: BaseException | None = None
    """The first unexpected exception, even if the app went on."""
    has_failed = False
    """Whether an exception has ended the app."""
    drawn_screen: Screen[Any] | None = None
    drawn_at = 0.0
    """The `message_time` just before `drawn_screen` was first written to the terminal, since it came to the top."""

    def get_driver_class(self) -> type[Driver]:
        return HangupSafeDriver

    def handle_bug(self, error: Exception) -> None:
        self.record_crash(error)
        self.fail()

    def is_shutdown_error(self, error: Exception) -> bool:
        """Return whether this is what Textual 8.2 raises in a closing app, even for its own toasts and dialogs."""
        return (self._exit or not self.is_running) and isinstance(error, SHUTDOWN_ERRORS)

    def record_crash(self, error: Exception) -> None:
        self.crash = error
        self._exception = error  # `run_test` raises it

    def fail(self) -> None:
        """End the app with `EXIT_CRASH`."""
        self.has_failed = True
        self._return_code = EXIT_CRASH
        self._exception_event.set()
        self._close_messages_no_wait()

    def shown_toasts(self) -> list[str]:
        return [toast.message for toast in self._notifications]

    def _handle_exception(self, error: Exception) -> None:
        self.handle_bug(error)

    async def _dispatch_message(self, message: Message) -> None:
        """Keep taking messages after an exception that the app survives."""
        try:
            await super()._dispatch_message(message)
        except Exception as error:
            self.handle_bug(error)
            if self.has_failed:
                raise

    def _display(self, screen: Screen[Any], renderable: RenderableType | None) -> None:
        if screen is not self.drawn_screen and screen.is_mounted and renderable is not None and not self._batch_count:
            self.drawn_screen = screen
            self.drawn_at = message_time()
        super()._display(screen, renderable)


def message_time() -> float:
    """Return the present on the clock of `Message.time`."""
    return Message().time


def is_at_rest(app: App[Any], *, after_refresh: bool) -> bool:
    """Return whether the app and all widgets of its top screen wait for a message, and the screen is laid out. With
    ``after_refresh``, the callbacks of `call_after_refresh` have run too. Textual 8.2 has no public way to tell."""
    screen = app.screen
    if screen._layout_required or (after_refresh and screen._callbacks) or not _waits_for_messages(app):
        return False
    return all(map(_waits_for_messages, screen.walk_children(Widget, with_self=True)))


def _waits_for_messages(node: MessagePump) -> bool:
    if not node.is_running:
        return node._is_mounted
    queue: Any = node._message_queue
    return queue.empty() and bool(queue.ready_event._waiters)


def broken_widgets(error: Exception) -> list[Widget]:
    """Return the traceback's widgets from the innermost up to the first that is on a screen, and the widget whose
    handler was aborted: in Textual 8.2 that one takes no more messages."""
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    owners = [(frame.f_code.co_name, frame.f_locals.get("self")) for frame in frames]
    widgets = [(function, owner) for function, owner in owners if isinstance(owner, Widget)]
    broken = [widget for function, widget in widgets if function == "_dispatch_message"]
    for _, widget in reversed(widgets):
        broken.append(widget)
        if screen_of(widget) is not None:
            break
    return broken


def screen_of(node: DOMNode) -> Screen[Any] | None:
    """Return the screen that a widget is on, if any; also for a widget whose ``__init__`` has failed."""
    try:
        return node.screen
    except NoScreen, RuntimeError:
        return None


class ClosableScreen(Screen[ScreenResultType]):
    """A screen that closes only itself, and in order. In Textual 8.2, `dismiss` closes whichever screen is on top, and
    a screen that fails while it is mounted keeps its widgets and timers for good. Its workers are cancelled only after
    its widgets were removed, so one that ends meanwhile does not find them."""

    IGNORES_EARLY_INPUT: ClassVar[bool] = False
    """Whether keys and clicks that arrived before the screen was drawn are dropped."""

    def dismiss(self, result: ScreenResultType | None = None) -> AwaitComplete:
        return super().dismiss(result) if self.is_active else AwaitComplete()

    async def on_prune(self, event: Prune) -> None:
        for node in self.walk_children(with_self=True):
            self.workers.cancel_node(node)

    async def _dispatch_message(self, message: Message) -> None:
        try:
            await super()._dispatch_message(message)
        except Exception as error:
            self.app._handle_exception(error)


class ScreenUnderDialogs(ClosableScreen[ScreenResultType]):
    """A screen that keeps updating below a dialog, and rewrites only what changed. Works around two bugs of Textual
    8.2. (1) `Screen._compositor_refresh` sets ``_repaint_required`` on a background screen, so each change repaints the
    whole screen. (2) `Screen._on_timer_update` empties the dialog's ``_dirty_widgets`` when it adds the screen, so
    those widgets stay outdated until their next change. Unnecessary once both are fixed."""

    def _compositor_refresh(self) -> None:
        if not _partial_updates_possible():
            super()._compositor_refresh()
            return
        wanted = self._repaint_required
        super()._compositor_refresh()
        top = self.app.screen
        if top is not self:
            self._repaint_required = wanted
            self._exchange_repaint_regions()
            if top._repaint_required:
                top._repaint_required = False
                top._dirty_widgets.add(top)


# -- partial updates that make and write the changed cells only --------------------------------------------------------


class DirectCellsWidget(Widget):
    """A widget whose changed cells come straight from `render_line`; it must have no opacity, tint or hatch."""

    def render_content_line(self, content: Content, base: VisualStyle) -> list[Segment]:
        """Render one line of text in this widget's styles, without a line break. Textual 8.2 resolves theme colours
        only in the private `Widget._get_style`, and its own text layout is slow."""
        parse = self._get_style if _partial_updates_possible() else self._parse_style_with_public_api
        return [Segment(text, _rich_style(base + style)) for text, style in content.render(base, "", parse)]

    def _parse_style_with_public_api(self, style: str | VisualStyle) -> VisualStyle:
        return parse_style(style, self.app.theme_variables) if isinstance(style, str) else style

    def repaint(self, *regions: Region) -> None:
        """Repaint these content regions like `refresh`, but with one message instead of three per widget."""
        if not _partial_updates_possible():
            Widget.refresh(self, *regions)
            return
        self._set_dirty(*regions)
        self.screen._dirty_widgets.add(self)
        self.screen.check_idle()

    def forget_dirty_regions(self) -> None:
        """Clear the dirty regions: Textual 8.2 does so only in `Widget.render_line`, which subclasses override."""
        if _partial_updates_possible():
            self._dirty_regions.clear()


@lru_cache(maxsize=4096)
def _rich_style(style: VisualStyle) -> Style:
    return style.rich_style


def write_only_changes() -> bool:
    """Patch Textual's compositor to write changed cells only; return False if its internals differ. Textual 8.2 renders
    whole lines around all changes (`Compositor._render_chops`), and writes each span from its widget's left edge
    (`ChopsUpdate.render_segments`). Unnecessary once it renders changed cells only and skips repeated colours."""
    if not _partial_updates_possible():
        return False
    partial = Compositor.render_partial_update
    if hasattr(partial, "__wrapped__"):
        return True

    @wraps(partial)
    def render_partial_update(self: Any) -> CompositorUpdate | None:
        screen = self.size.region
        changes = [change for region in self._dirty_regions if (change := region.intersection(screen))]
        self._dirty_regions.clear()
        return CellsUpdate(list(_changed_cells(self, changes))) if changes else None

    Compositor.render_partial_update = render_partial_update  # type: ignore[method-assign,assignment]
    return True


class CellsUpdate(CompositorUpdate):
    """A screen update made of (line, column, segments) runs, top to bottom."""

    def __init__(self, runs: list[tuple[int, int, list[Segment]]]) -> None:
        self.runs = runs

    @property
    def regions(self) -> list[Region]:
        return [Region(x, y, sum(run.cell_length for run in segments), 1) for y, x, segments in self.runs]

    def render_segments(self, console: Console) -> str:
        name = console.color_system
        writer = SegmentWriter(None if name is None else COLOR_SYSTEMS[name])
        for y, x, segments in self.runs:
            writer.parts.append(f"\x1b[{y + 1};{x + 1}H")
            writer.write(segments)
        return writer.finish()


def _changed_cells(compositor: Any, changes: list[Region]) -> Iterator[tuple[int, int, list[Segment]]]:
    """Yield (line, column, segments) for each visible run of cells in the changed regions."""
    panes = [_VisibleWidget(widget, *place) for widget, place in compositor.visible_widgets.items()]
    for y, begin, end in compositor._regions_to_spans(changes):
        hidden = [(begin, end)]
        for pane in panes:  # front to back
            if not pane.top <= y < pane.bottom:
                continue
            behind = []
            for first, last in hidden:
                left, right = max(first, pane.left), min(last, pane.right)
                if left >= right:
                    behind.append((first, last))
                    continue
                yield y, left, pane.cells(y, left, right)
                behind += [part for part in ((first, left), (right, last)) if part[0] < part[1]]
            hidden = behind
            if not hidden:
                break


class _VisibleWidget:
    def __init__(self, widget: Widget, region: Region, clip: Region) -> None:
        self.left, self.top, width, height = region.intersection(clip)
        self.right, self.bottom = self.left + width, self.top + height
        self._widget = widget
        self._region = region

    @cached_property
    def _directly_rendered_region(self) -> Region:
        return (
            self._region.shrink(self._widget.styles.gutter) if isinstance(self._widget, DirectCellsWidget) else Region()
        )

    @cached_property
    def _filters_and_background(self) -> tuple[Sequence[LineFilter], Color]:
        return self._widget.get_line_filters(), self._widget.visual_style.background or BLACK

    def cells(self, y: int, left: int, right: int) -> list[Segment]:
        """Render columns ``left`` to ``right`` (exclusive) of screen row ``y``."""
        own = self._directly_rendered_region
        if not (own.y <= y < own.bottom and own.x <= left and right <= own.right):
            x, top = self._region.offset
            return list(self._widget.render_lines(Region(left - x, y - top, right - left, 1))[0])
        cells = _crop_segments(self._widget.render_line(y - own.y), left - own.x, right - own.x)
        filters, background = self._filters_and_background
        for each in filters:
            cells = each.apply(cells, background)
        return cells


def _crop_segments(line: Iterable[Segment], begin: int, end: int) -> list[Segment]:
    """Return the cells between two columns. `Strip.crop` would cache results that are never reused."""
    cells = []
    at = 0
    for segment in line:
        stop = at + segment.cell_length
        if stop > begin:
            if at < begin:
                segment = segment.split_cells(begin - at)[1]
            cells.append(segment if stop <= end else segment.split_cells(end - max(at, begin))[0])
        at = stop
        if at >= end:
            break
    return cells


# -- the screen's content without a terminal ---------------------------------------------------------------------------


def shown_rows(app: App[Any]) -> list[Strip]:
    """Return the screen's rows as a terminal would show them. Textual 8.2 offers this publicly only as SVG."""
    return app.screen._compositor.render_strips()


# -- terminals that are closed while the TUI runs ----------------------------------------------------------------------


class _HangupSafeFile(io.TextIOBase):
    """Writes to a terminal; drops everything once the terminal is gone."""

    def __init__(self, file: TextIO, on_hangup: Callable[[], None]) -> None:
        self._file = file
        self._on_hangup: Callable[[], None] | None = on_hangup

    def write(self, text: str) -> int:
        self._run_unless_hung_up(lambda: self._file.write(drawable(text, self._file)))
        return len(text)

    def flush(self) -> None:
        self._run_unless_hung_up(self._file.flush)

    def _run_unless_hung_up(self, operation: Callable[[], object]) -> None:
        if self._on_hangup is None:
            return
        try:
            operation()
        except OSError, ValueError:
            on_hangup, self._on_hangup = self._on_hangup, None
            on_hangup()

    def fileno(self) -> int:
        return self._file.fileno()

    def isatty(self) -> bool:
        return self._file.isatty()


class PasteTimeoutParser(XTermParser):
    """Ends a paste whose end marker was lost: Textual 8.2 would take all further keys for pasted text."""

    QUIET_S = 1.0
    """Seconds without input after which a paste is over."""

    def __init__(self, debug: bool = False) -> None:
        super().__init__(debug)
        self._input_tail = ""
        self._last_input_at = 0.0
        self._pasting = False

    def feed(self, data: str) -> Iterable[Message]:
        self._last_input_at = time.monotonic()
        self._input_tail = self._input_tail[-len(BRACKETED_PASTE_END) :] + data
        if (place := max(map(self._input_tail.rfind, (BRACKETED_PASTE_START, BRACKETED_PASTE_END)))) >= 0:
            self._pasting = self._input_tail.startswith(BRACKETED_PASTE_START, place)
        return list(super().feed(data))  # so that all keys of one read are older than the effect of the first

    def tick(self) -> Iterable[Message]:
        yield from super().tick()
        if self._pasting and time.monotonic() - self._last_input_at > self.QUIET_S:
            yield from self.feed(BRACKETED_PASTE_END)


class TerminalParser(PasteTimeoutParser):
    """Takes the terminal's bytes, one character for each, and decodes them itself, in the terminal's encoding.

    Textual 8.2 decodes first, and insists on UTF-8. But an old-style mouse report is ``ESC [ M`` and three raw bytes:
    button, column and row. Beyond column 95 they decode to fewer characters, and what follows is taken for keys. So
    each report is first replaced by a blank one, which Textual ignores, as it does all reports of that style.

    A read may end within a report. Its start is passed on at once, since ``ESC`` may be the Escape key, and is also
    kept for `QUIET_S`, to recognize the rest. Example: ``ESC [`` and then ``M C \\x84 2 q`` press only ``q``.
    """

    REPORT = re.compile(r"\x1b\[M[^\x1b]{0,3}")
    """A report or what has arrived of it, such as ``ESC [ M C \\x84 2``."""
    UNFINISHED_REPORT = re.compile(r"\x1b(\[(M[^\x1b]{0,2})?)?\Z")
    """What may be the start of a report at the end of a read: ``ESC``, ``ESC [`` or ``ESC [ M C``."""
    BLANK_REPORT = "\x1b[M   "

    def __init__(self, debug: bool = False) -> None:
        super().__init__(debug)
        self._decoder = codecs.getincrementaldecoder(sys.stdin.encoding)("ignore")
        self._report_start = ""

    def feed(self, data: str) -> Iterable[Message]:
        if not data:  # the end of the input
            return super().feed(data)
        passed_on = self._report_start if time.monotonic() - self._last_input_at <= self.QUIET_S else ""
        raw = passed_on + data
        unfinished = self.UNFINISHED_REPORT.search(raw)
        self._report_start = unfinished[0] if unfinished else ""
        if passed_on and self.REPORT.match(raw):
            super().feed(self.BLANK_REPORT)  # drops the keys that Textual makes of the start, if it still has that
        else:
            raw = data
        text = self._decoder.decode(self.REPORT.sub(self.BLANK_REPORT, raw).encode("latin-1"))
        return super().feed(text) if text else ()


class HangupSafeDriver(LinuxDriver):
    """Textual's driver, changed to end the app when its terminal is gone, and to resume after any stop. In Textual 8.2
    a write error ends the writer thread, whose full queue then blocks the event loop; after SIGSTOP it starts a second
    input thread, and after SIGTSTP it leaves the terminal empty."""

    def __init__(self, app: App[Any], **options: Any) -> None:
        super().__init__(app, **options)
        self._request_quit = partial(getattr(app, "request_quit", app.exit), EXIT_INTERRUPTED)
        self._file = cast(Any, _HangupSafeFile(sys.__stderr__ or sys.stderr, lambda: self._request_quit()))

    def _sigcont_application(self, *_: object) -> None:
        # not within the signal's handler, which may have interrupted a writing
        self._loop.call_soon_threadsafe(self._resume_after_stop)

    def _resume_after_stop(self) -> None:
        if not self._auto_restart:
            return
        if not self._must_signal_resume:  # SIGSTOP left no time to give back the terminal
            self.suspend_application_mode()
        self._must_signal_resume = False
        self.resume_application_mode()
        self._app.call_later(self._app.refresh, layout=True)

    def run_input_thread(self) -> None:
        """Read keys until the app ends. A closed terminal quits the app as an interruption, not as a crash."""
        linux_driver.XTermParser = TerminalParser  # type: ignore[attr-defined]
        vars(linux_driver)["getincrementaldecoder"] = lambda _: codecs.getincrementaldecoder("latin-1")
        try:
            super().run_input_thread()
        except OSError:
            self._request_quit()


def release_key(app: App[int], key: str, remapped_ids: Collection[str]) -> None:
    """Free the default key of remapped actions for another binding. Textual would drop that one with theirs."""
    by_key = app._bindings.key_to_bindings
    bindings = by_key.pop(key, [])
    for binding in bindings:
        new_key = f"remapped-{binding.id}" if binding.id in remapped_ids else key
        by_key.setdefault(new_key, []).append(binding.with_key(new_key))
