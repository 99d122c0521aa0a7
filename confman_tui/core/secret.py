"""The type of every API key, token and password in this program."""

from __future__ import annotations

from typing import SupportsIndex


class Secret(str):
    """Text whose ``repr`` hides it, so that tracebacks, test reports and debuggers don't show it. ``str`` and
    formatting give the text itself. msgspec encodes it only with `encode_secret`, so it can't slip into a file."""

    __slots__ = ()

    def __repr__(self) -> str:
        return "(hidden)" if self else "''"

    def __getitem__(self, index: SupportsIndex | slice) -> Secret:
        """Return a part that is hidden too: Rich prints the beginning of a long text."""
        return Secret(super().__getitem__(index))


NO_SECRET = Secret()


def encode_secret(value: object) -> str:
    """Convert a secret for a message to another process, as msgspec's ``enc_hook``."""
    if not isinstance(value, Secret):
        raise TypeError(f"a message can't contain {type(value).__name__}")
    return str(value)


def decode_secret(kind: type, value: object) -> Secret:
    """Restore a secret from such a message, as msgspec's ``dec_hook``."""
    if kind is not Secret or not isinstance(value, str):
        raise TypeError(f"expected {kind.__name__}, got {type(value).__name__}")
    return Secret(value)
