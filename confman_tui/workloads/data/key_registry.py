"""The key registry: a JSON file of the seeded keys, for running our Locust users under the stock ``locust`` command."""

import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from confman_tui.core.errors import UsageError
from confman_tui.core.limits import KEY_REGISTRY, read_within
from confman_tui.core.machine.atomic_file import atomic_write
from confman_tui.core.nesting import NestedTooDeeplyError, parse_json
from confman_tui.core.paths import ensure_output_folder
from confman_tui.core.text.encoding import NotUtf8Error, decode_text

Key = tuple[str, str]
"""(namespace, key name)"""


def write_registry(path: Path, keys: Iterable[Key]) -> None:
    """Atomically write the seeded keys as a JSON list of ``{"namespace", "key"}``. Raises OSError."""
    text = json.dumps([{"namespace": namespace, "key": key} for namespace, key in keys], indent=0)
    ensure_output_folder(path.parent)
    with atomic_write(path) as file:
        file.write(f"{text}\n".encode())


def read_registry(path: Path) -> tuple[Key, ...]:
    """Read a JSON list of ``{"namespace", "key"}`` objects or pairs. Raises UsageError if it is unusable or empty."""
    try:
        entries: Any = parse_json(decode_text(read_within(KEY_REGISTRY, path)))
    except OSError as error:
        raise UsageError(f"BENCH_KEY_REGISTRY_FILE {path} can't be read: {error.strerror}.") from None
    except (NotUtf8Error, NestedTooDeeplyError) as error:
        raise UsageError(f"BENCH_KEY_REGISTRY_FILE {path} {error}.") from None
    except ValueError:
        raise UsageError(f"BENCH_KEY_REGISTRY_FILE {path} is not JSON.") from None
    wanted = 'a JSON list of {"namespace": …, "key": …} objects or of [namespace, key] pairs'
    if not isinstance(entries, list) or not entries:
        raise UsageError(f"BENCH_KEY_REGISTRY_FILE {path} must hold {wanted}, at least one.")
    keys = []
    for number, entry in enumerate(entries, start=1):
        pair = (entry.get("namespace"), entry.get("key")) if isinstance(entry, dict) else entry
        if (
            not isinstance(pair, list | tuple)
            or len(pair) != 2
            or not all(isinstance(part, str) and part for part in pair)
        ):
            raise UsageError(f"BENCH_KEY_REGISTRY_FILE {path}: entry {number} is not what is allowed, {wanted}.")
        keys.append((pair[0], pair[1]))
    return tuple(keys)
