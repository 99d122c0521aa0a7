"""The values of seeded keys. Each is computed from its namespace and key, so that a reader can check it. Like real
secrets they can't be compressed: each is base64 of the name's SHAKE-256 (FIPS 202). A key's shorter value is the
beginning of its longer one."""

import random
from base64 import b64encode
from collections.abc import Mapping
from hashlib import shake_256


def seeded_value(namespace: str, key: str, size_bytes: int) -> str:
    name = f"{namespace}/{key}".encode("utf-8", "surrogatepass")
    return b64encode(shake_256(name).digest(size_bytes * 3 // 4 + 1)).decode()[:size_bytes]


def seeded_sizes(key_count: int, size_weights: Mapping[int, float]) -> list[int]:
    """Return the size in bytes of each seeded value of a workload, by the key's number. The draw is the same in every
    run, so that the popular keys have the same sizes."""
    return random.Random(0).choices(list(size_weights), list(size_weights.values()), k=key_count)
