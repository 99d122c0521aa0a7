"""Seeded random input for the TUI, as a terminal sends it: keys, bursts of keys, pastes, clicks and new sizes."""

import os
import random
import string
from collections.abc import Iterator
from dataclasses import dataclass

ESCAPE = "\x1b[27u"
"""As in the Kitty protocol: a plain escape would form a sequence with the next key of a burst."""
_ARROWS = ("\x1b[A", "\x1b[B", "\x1b[C", "\x1b[D")
_OTHER_KEYS = ("\x1b[5~", "\x1b[6~", "\x1b[H", "\x1b[F", "\x1b[Z", "\x1b[3~", "\x7f", "\x0c", "\x15", "ä", "界")
_LETTERS = (string.ascii_lowercase + string.digits).replace("q", "") + "CFLMNOPWX" + "/?<>+-: "
_KEYS_BY_WEIGHT = {
    (ESCAPE,): 14,
    ("\r",): 14,
    ("\t",): 6,
    _ARROWS: 14,
    _OTHER_KEYS: 6,
    tuple(_LETTERS): 40,
    tuple("h/?omWLFvgy"): 8,
    (*string.ascii_uppercase, *string.punctuation, "\x1bOQ"): 2,
    ("q", "q", "\x03"): 0.4,
}
_WORDS = ("leader", "write", "term 2", "theme", "kill", "history", "[info]", "[/]", "\\", "%s", "10", "-1", "0", "1e9")
_SIZES = ((120, 40), (80, 24), (200, 60), (60, 20), (100, 30), (40, 12), (150, 45), (20, 5), (240, 8), (30, 70))
_PAUSES_S = (0.0, 0.0, 0.01, 0.03, 0.1, 0.1, 0.3, 0.6)


@dataclass(frozen=True)
class InputStep:
    text: str
    """What the program gets in one read; empty for a new size."""
    size: tuple[int, int]
    """Columns and rows."""
    pause_s: float
    """The time until the next step."""


def seed_from_environment(default: int) -> int:
    return int(os.environ.get("RANDOM_INPUT_SEED", default))


def random_steps(seed: int | str) -> Iterator[InputStep]:
    chance = random.Random(seed)
    size = _SIZES[0]
    kinds = {_key: 45, _burst: 14, _repeated_key: 8, _typed_ahead: 6, _clicks: 18, _wheel_or_drag: 4, _other: 2}
    while True:
        pause_s = chance.choice(_PAUSES_S)
        if chance.random() < 0.03:
            size = chance.choice((*_SIZES, *_SIZES[:3], (chance.randint(1, 220), chance.randint(1, 70))))
            yield InputStep("", size, pause_s)
        else:
            (kind,) = chance.choices(list(kinds), list(kinds.values()))
            yield InputStep(kind(chance, size), size, pause_s)


def _key(chance, size):
    (keys,) = chance.choices(list(_KEYS_BY_WEIGHT), list(_KEYS_BY_WEIGHT.values()))
    return chance.choice(keys)


def _burst(chance, size):
    return "".join(chance.choice((_key, _key, _key, _clicks))(chance, size) for _ in range(chance.randint(2, 6)))


def _repeated_key(chance, size):
    return chance.choice(("\r", ESCAPE, _key(chance, size))) * chance.randint(2, 4)


def _typed_ahead(chance, size):
    return chance.choice(("/", "/", "o", "u", "h/", "hl", "?d/", "L/")) + chance.choice(_WORDS) + "\r"


def _place(chance, size):
    """Return "column;row". The key bar, and the middle with its dialogs, are hit most."""
    columns, rows = size
    row = chance.choice((chance.randint(1, rows), round(chance.triangular(1, rows)), rows))
    return f"{chance.randint(1, columns)};{row}"


def _clicks(chance, size):
    button = chance.choice((0, 0, 0, 0, 1, 2))
    place = _place(chance, size)
    return f"\x1b[<{button};{place}M\x1b[<{button};{place}m" * chance.choice((1, 1, 2, 2, 3))


def _wheel_or_drag(chance, size):
    start = _place(chance, size)
    end = _place(chance, size)
    wheel = f"\x1b[<{chance.choice((64, 65))};{start}M" * chance.randint(1, 12)
    return chance.choice((wheel, f"\x1b[<35;{start}M", f"\x1b[<0;{start}M\x1b[<32;{end}M\x1b[<0;{end}m"))


def _other(chance, size):
    """Return a paste, or the window's loss and gain of the focus."""
    return chance.choice((f"\x1b[200~{chance.choice(_WORDS)}\n\x1b[201~", "\x1b[O", "\x1b[O\x1b[I"))
