"""Records what a program shows on its terminal, and saves that as a GIF at the real speed.

A frame is only an offset into the program's output. The terminal is emulated and drawn afterwards, so that recording
does not disturb the run. Drawing needs fontconfig and the DejaVu fonts.
"""

import functools
import subprocess
import time

import pyte
from PIL import Image, ImageDraw, ImageFont

FRAME_S = 0.25
LAST_FRAME_S = 6.0
FONT_PX = 15
CELL_WIDTH_PX = 9
CELL_HEIGHT_PX = 17
BASELINE_PX = 13


class Recording:
    def __init__(self, program, *, rows, columns):
        self.program = program
        self.rows = rows
        self.columns = columns
        self.frame_ends = []

    def record_for(self, seconds):
        for _ in range(round(seconds / FRAME_S)):
            time.sleep(FRAME_S)
            self.frame_ends.append(self._end_of_repaint())

    def record_until_shown(self, text):
        deadline = time.monotonic() + 60.0
        while not self.program.shows(text):
            assert time.monotonic() < deadline, f"{text!r} in\n{self.program.said()}"
            self.record_for(FRAME_S)

    def _end_of_repaint(self):
        while True:
            length = len(self.program.written)
            time.sleep(0.003)
            if len(self.program.written) == length:
                return length

    def save(self, target):
        screen = pyte.Screen(self.columns, self.rows)
        stream = pyte.ByteStream(screen)
        frames = []
        start = 0
        for end in self.frame_ends:
            stream.feed(bytes(self.program.written[start:end]))
            frames.append(draw_screen(screen))
            start = end
        first, *others = with_one_palette(frames)
        durations_ms = [1000 * FRAME_S] * len(others) + [1000 * LAST_FRAME_S]
        first.save(target, save_all=True, append_images=others, duration=durations_ms, loop=0, optimize=True)


def with_one_palette(frames):
    """Give all frames the same colours, so that the GIF stores only the pixels that change."""
    samples = frames[::-8]
    width, height = frames[0].size
    sheet = Image.new("RGB", (width, height * len(samples)))
    for position, frame in enumerate(samples):
        sheet.paste(frame, (0, position * height))
    palette = sheet.quantize(128, method=Image.Quantize.FASTOCTREE)
    return [frame.quantize(palette=palette, dither=Image.Dither.NONE) for frame in frames]


def draw_screen(screen):
    image = Image.new("RGB", (screen.columns * CELL_WIDTH_PX, screen.lines * CELL_HEIGHT_PX))
    for row in range(screen.lines):
        for column in range(screen.columns):
            image.paste(draw_cell(screen.buffer[row][column]), (column * CELL_WIDTH_PX, row * CELL_HEIGHT_PX))
    return image


@functools.cache
def draw_cell(cell):
    ink = "white" if cell.fg == "default" else f"#{cell.fg}"
    paper = "black" if cell.bg == "default" else f"#{cell.bg}"
    if cell.reverse:
        ink, paper = paper, ink
    image = Image.new("RGB", (CELL_WIDTH_PX, CELL_HEIGHT_PX), paper)
    if cell.data.strip():
        font = font_with(cell.data[0], cell.bold)
        ImageDraw.Draw(image).text((CELL_WIDTH_PX / 2, BASELINE_PX), cell.data, ink, font, anchor="ms")
    return image


@functools.cache
def font_with(character, bold):
    weight = "bold" if bold else "regular"
    pattern = f"DejaVu Sans Mono,DejaVu Sans:{weight}:charset={ord(character):x}"
    path = subprocess.check_output(["fc-match", "--format=%{file}", pattern], text=True)
    return ImageFont.truetype(path, FONT_PX)
