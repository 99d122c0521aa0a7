"""The secret that authenticates workers. Only the environment sets it: other users can read command lines."""

import base64
import functools
import re
import secrets

from confman_tui.core.secret import Secret

TOKEN_VARIABLE = "CONFMAN_BENCH_WORKER_TOKEN"
MIN_BYTES = 16
_MAX_CHARS = 1024
_MIN_DISTINCT_BYTES = 8
"""A token with fewer distinct byte values is rejected as not random. 1 in 10 ** 10 random 16-byte tokens fails too."""
_REQUIREMENT_TEXT = (
    "must be at least 128 random bits: 32 or more hex digits (`openssl rand -hex 16`), or as much in base64 "
    "(`openssl rand -base64 24`)"
)


def parse(text: str) -> Secret:
    """Convert a hex or base64 (either alphabet) token to lower-case hex. Raise ValueError, without repeating the token,
    if it is malformed, too short or visibly not random."""
    text = text.strip()
    if len(text) > _MAX_CHARS:
        raise ValueError(f"is longer than {_MAX_CHARS} characters; it {_REQUIREMENT_TEXT}")
    token = _decode_hex_or_base64(text)
    if token is None:
        raise ValueError(f"is neither hex nor base64; it {_REQUIREMENT_TEXT}")
    if len(token) < MIN_BYTES:
        raise ValueError(f"has {len(token) * 8} bits; it {_REQUIREMENT_TEXT}")
    if len(set(token)) < _MIN_DISTINCT_BYTES:
        raise ValueError(f"is not random; it {_REQUIREMENT_TEXT}")
    return Secret(token.hex())


def _decode_hex_or_base64(text: str) -> bytes | None:
    if re.fullmatch(r"[0-9A-Fa-f]+", text):
        return bytes.fromhex(text) if len(text) % 2 == 0 else None
    bare = text.rstrip("=").replace("-", "+").replace("_", "/")
    try:
        return base64.b64decode(bare + "=" * (-len(bare) % 4), validate=True)
    except ValueError:
        return None


@functools.cache
def default_token() -> Secret:
    """Return the token to use if the user sets none: random, and the same for the life of this process."""
    return Secret(secrets.token_hex(MIN_BYTES))
