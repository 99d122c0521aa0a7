"""All that a program left in a folder of results."""

import zlib
from collections.abc import Iterator
from pathlib import Path


def contents(folder: Path) -> Iterator[tuple[Path, bytes]]:
    """Every file at any depth and what it holds, packed ones unpacked, also one that was broken off."""
    for path in sorted(folder.rglob("*")):
        if path.is_file():
            held = path.read_bytes()
            if path.suffix == ".gz":
                plain = b""
                while held:
                    unpack = zlib.decompressobj(wbits=31)
                    plain += unpack.decompress(held) + unpack.flush()
                    held = unpack.unused_data
                held = plain
            yield path, held
