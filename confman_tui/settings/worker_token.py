"""The secret that authenticates workers. Only the environment sets it: other users can read command lines."""

from __future__ import annotations

import base64
import binascii
import functools
import re
import secrets

VARIABLE = "CONFMAN_BENCH_WORKER_TOKEN"
LEAST_BYTES = 16
_MOST_CHARACTERS = 1024
_LEAST_DIFFERENT = 8
"""16 random bytes have fewer only once in 10 ** 10 times; a repeated word always does."""
_ALLOWED = (
    "must be at least 128 random bits: 32 or more hex digits (`openssl rand -hex 16`), or as much in base64 "
    "(`openssl rand -base64 24`)"
)


def parse(text: str) -> str:
    """Convert a hex or base64 (either alphabet) token to lower-case hex.

    Raise ValueError, without repeating the token, if it is malformed, too short or visibly not random.
    """
    text = text.strip()
    if len(text) > _MOST_CHARACTERS:
        raise ValueError(f"is longer than {_MOST_CHARACTERS} characters; it {_ALLOWED}")
    token = _decoded(text)
    if token is None:
        raise ValueError(f"is neither hex nor base64; it {_ALLOWED}")
    if len(token) < LEAST_BYTES:
        raise ValueError(f"has {len(token) * 8} bits; it {_ALLOWED}")
    if len(set(token)) < _LEAST_DIFFERENT:
        raise ValueError(f"is not random; it {_ALLOWED}")
    return token.hex()


def _decoded(text: str) -> bytes | None:
    if re.fullmatch(r"[0-9A-Fa-f]+", text):
        return bytes.fromhex(text) if len(text) % 2 == 0 else None
    bare = text.rstrip("=").replace("-", "+").replace("_", "/")
    try:
        return base64.b64decode(bare + "=" * (-len(bare) % 4), validate=True)
    except (binascii.Error, ValueError):
        return None


@functools.cache
def of_this_program() -> str:
    return secrets.token_hex(LEAST_BYTES)
