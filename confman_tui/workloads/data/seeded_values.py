"""The values of seeded keys. Each is computed from its namespace and key, so that a reader can check it. Like real
secrets they can't be compressed: each is base64 of the name's SHAKE-256 (FIPS 202). A key's shorter value is the
beginning of its longer one."""

from __future__ import annotations

from base64 import b64encode
from hashlib import shake_256


def seeded_value(namespace: str, key: str, size_bytes: int) -> str:
    name = f"{namespace}/{key}".encode("utf-8", "surrogatepass")
    return b64encode(shake_256(name).digest(size_bytes * 3 // 4 + 1)).decode()[:size_bytes]
