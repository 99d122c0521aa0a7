"""Checks at start-up that a library still has the private names that this program uses."""

from collections.abc import Iterable
from importlib import import_module

from confman_tui.core.errors import UsageError


def has_attribute(owner: object, name: str) -> bool:
    """Return whether a module or class has the attribute, or an ``__init__`` of the class uses it."""
    initializers = (vars(base).get("__init__") for base in getattr(owner, "__mro__", ()))
    return hasattr(owner, name) or any(
        name in code.co_names for one in initializers if (code := getattr(one, "__code__", None))
    )


def _exists(reference: str) -> bool:
    module, _, path = reference.partition(":")
    *owners, name = path.split(".")
    try:
        owner: object = import_module(module)
        for part in owners:
            owner = getattr(owner, part)
    except ImportError, AttributeError:
        return False
    return has_attribute(owner, name)


def require_private_names(library: str, references: Iterable[str], *, oldest: str, newest: str) -> None:
    """Raise UsageError unless each reference, such as ``module:Class.attribute``, exists. ``oldest`` and ``newest`` are
    the library's versions that are known to work; ``newest`` includes its patch releases."""
    missing = next((one for one in references if not _exists(one)), None)
    if missing is not None:
        from importlib.metadata import version  # slow to import

        package = library.lower()
        raise UsageError(
            f"{library} {version(package)} lacks {missing.replace(':', '.')}, which confman-tui needs; versions "
            f"{oldest} to {newest}.x work: pip install '{package}=={newest}.*'"
        )
