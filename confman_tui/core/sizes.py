"""Sizes in bytes: their units, their limit, and how they are shown."""

KB = 1024
MB = 1024 * KB
GB = 1024 * MB
MAX_PAYLOAD = 50 * MB
"""The max size in bytes of a value that Confman accepts."""


def format_size(size: float) -> str:
    """Format bytes as ``512 B``, ``1 KB`` or ``1.5 MB``."""
    for name, factor in (("GB", GB), ("MB", MB), ("KB", KB)):
        if size >= factor:
            return f"{size / factor:.1f}".removesuffix(".0") + f" {name}"
    return f"{size:g} B"
