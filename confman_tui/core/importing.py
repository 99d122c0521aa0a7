"""Speeds up the program's large imports."""

from __future__ import annotations

import gc
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

_RARELY_CALLED_METHODS = ("__repr__", "__setattr__", "__delattr__")
"""Only a frozen dataclass gets the last two, which refuse the change."""


@contextmanager
def faster_imports() -> Iterator[None]:
    with collector_paused(), _rare_dataclass_methods_deferred():
        yield


@contextmanager
def _rare_dataclass_methods_deferred() -> Iterator[None]:
    """Have the dataclasses that are defined meanwhile compile their rarely called methods at the first call.

    Python 3.11 and 3.12 compile each method separately, in the private `dataclasses._create_fn`, and no bytecode file
    caches that. Later versions lack that function, and are left alone.
    """
    import dataclasses  # slow to import, and this module comes before the signal handlers

    compile_method = vars(dataclasses).get("_create_fn")
    if compile_method is None:
        yield
        return

    def compile_now_or_later(name: str, *source: Any, **options: Any) -> Any:
        if name not in _RARELY_CALLED_METHODS:
            return compile_method(name, *source, **options)
        compiled: Callable[..., object] | None = None

        def method(*arguments: object) -> object:
            nonlocal compiled
            if compiled is None:
                compiled = compile_method(name, *source, **options)
            return compiled(*arguments)

        method.__name__ = name
        return method

    vars(dataclasses)["_create_fn"] = compile_now_or_later
    try:
        yield
    finally:
        vars(dataclasses)["_create_fn"] = compile_method


@contextmanager
def collector_paused() -> Iterator[None]:
    """Collect no garbage meanwhile. Imports make many objects, which all stay and would be searched again and again."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if gc.get_freeze_count() == 0:
            # moves them to the oldest generation without a search
            gc.freeze()
            gc.unfreeze()
        if was_enabled:
            gc.enable()
