"""Encodes styled text, with escape codes only where the style changes. Rich writes 40 bytes for every segment, which is
slow over remote connections."""

from collections.abc import Iterable
from functools import lru_cache

from rich.color import ColorSystem
from rich.segment import Segment
from rich.style import Style

_SgrCodes = tuple[str, str, str]
"""SGR codes of the attributes, the foreground and the background; empty for the terminal's default."""

_PLAIN: _SgrCodes = ("", "", "")


@lru_cache(maxsize=4096)
def _sgr_codes(style: Style, system: ColorSystem) -> _SgrCodes:
    attributes = style.without_color.update_link(None).render("-", color_system=system)
    codes = attributes[2 : attributes.index("m")] if attributes.startswith("\x1b[") else ""
    fore = style.color.downgrade(system).get_ansi_codes() if style.color else ()
    back = style.bgcolor.downgrade(system).get_ansi_codes(foreground=False) if style.bgcolor else ()
    return codes, _join_codes_unless_default(fore, "39"), _join_codes_unless_default(back, "49")


def _join_codes_unless_default(codes: Iterable[str], default: str) -> str:
    text = ";".join(codes)
    return "" if text == default else text


@lru_cache(maxsize=16384)
def _escape_between(old: _SgrCodes, new: _SgrCodes) -> str:
    if old[0] != new[0]:
        return "\x1b[" + ";".join(("0", *(code for code in new if code))) + "m"
    codes = []
    if old[1] != new[1]:
        codes.append(new[1] or "39")
    if old[2] != new[2]:
        codes.append(new[2] or "49")
    return f"\x1b[{';'.join(codes)}m" if codes else ""


class SegmentWriter:
    """Encodes Rich segments as terminal output, tracking the terminal's present style."""

    def __init__(self, system: ColorSystem | None) -> None:
        """Encode for this colour system; None means that the terminal has no colours."""
        self._system = system
        self._current = _PLAIN
        self.parts: list[str] = []

    def write(self, segments: Iterable[Segment]) -> None:
        """Append the segments to `parts`, with an escape code before each one whose style differs from the last.

        Control segments, such as cursor moves, pass unchanged and leave the style as it is. A link is no SGR attribute,
        so it is opened and closed around its own segment (OSC 8).
        """
        system, parts, now = self._system, self.parts, self._current
        for text, style, control in segments:
            if not text or control:
                parts.append(text)
                continue
            if system is None:
                parts.append(text if style is None else style.render(text, color_system=None))
                continue
            theme = _PLAIN if style is None else _sgr_codes(style, system)
            if theme != now:
                parts.append(_escape_between(now, theme))
                now = theme
            if style is not None and style.link:
                parts.append(f"\x1b]8;id={style.link_id};{style.link}\x1b\\{text}\x1b]8;;\x1b\\")
            else:
                parts.append(text)
        self._current = now

    def finish(self) -> str:
        """Return all the encoded output, ending with a style reset if one is needed."""
        if self._current != _PLAIN:
            self.parts.append("\x1b[0m")
        return "".join(self.parts)
