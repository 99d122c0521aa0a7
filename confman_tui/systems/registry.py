"""Finds a system by its reference: a built-in's name, an entry point's name or a file, followed by any options. A
reference such as ``vault?mount=kv`` is all that another process needs to load the same system."""

import contextlib
import inspect
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from types import ModuleType
from typing import Any, Final, cast
from urllib.parse import parse_qsl, quote, unquote, urlencode

from confman_tui.core.errors import UsageError
from confman_tui.core.limits import PLUGIN_FILE, FileTooLargeError, read_within
from confman_tui.core.text.encoding import NotUtf8Error, decode_text
from confman_tui.plugin import Plugin, PluginError
from confman_tui.systems.interface import System
from confman_tui.systems.plugins.adapter import PluginSystem
from confman_tui.systems.plugins.guard import failure_text

GROUP: Final = "confman_tui.systems"
"""The entry point group under which packages register system plug-ins."""
LEADER_ONLY: Final = "=leader-only"
"""The option that this program adds to a reference once it has found that only the leader serves reads. The ``=`` keeps
the name apart from a plug-in's own options, which never have one."""


def installed() -> dict[str, Any]:
    """Return the entry points of the installed system plug-ins by name, without loading them."""
    from importlib.metadata import entry_points  # slow to import

    return {point.name.lower().replace("_", "-"): point for point in entry_points(group=GROUP)}


def reference(source: str, options: Mapping[str, str]) -> str:
    """Return a reference such as ``vault?mount=kv``, made by adding options to a name, a file or another reference."""
    source, _, given = source.partition("?")
    query = urlencode({**dict(parse_qsl(given, keep_blank_values=True)), **options})
    return f"{source}?{query}" if query else source


def file_reference(path: Path) -> str:
    """Return the reference to the system in this plug-in file: the file's absolute path, URL-quoted."""
    return quote(str(path.absolute()))


def is_file(system: str) -> bool:
    """Return whether a system's reference names a ``.py`` plug-in file."""
    return system.partition("?")[0].endswith(".py")


def from_plugin(name: str, kind: type[Plugin], options: Mapping[str, str]) -> System:
    """Instantiate the plug-in class ``kind`` with its options, as the `System` called ``name``."""
    own_options = {key: value for key, value in options.items() if key != LEADER_ONLY}
    if unknown := own_options.keys() - kind.options.keys():
        raise UsageError(f"--system-option {min(unknown)}: {name} takes {', '.join(kind.options) or 'no options'}")
    # The options are set before __init__ runs, which may check them.
    plugin = kind.__new__(kind)
    plugin.options = {**kind.options, **own_options}
    kind.__init__(plugin)
    return PluginSystem(name, plugin, leader_only=LEADER_ONLY in options)


class Systems(Mapping[str, System]):
    """The systems by reference. Iteration yields the built-in ones; indexing loads any other, or raises UsageError."""

    def __init__(self, *built_in: System) -> None:
        self._built_in = {system.facts.name: system for system in built_in}
        self._loaded = dict(self._built_in)

    def __iter__(self) -> Iterator[str]:
        return iter(self._built_in)

    def __len__(self) -> int:
        return len(self._built_in)

    def __contains__(self, name: object) -> bool:
        return name in self._built_in

    def __getitem__(self, reference: str) -> System:
        return self._loaded.get(reference) or self._loaded.setdefault(reference, self._load(reference))

    def reference_to(self, system: System) -> str:
        return next(reference for reference, loaded in list(self._loaded.items()) if loaded is system)

    def _load(self, reference: str) -> System:
        quoted_source, _, query = reference.partition("?")
        source = unquote(quoted_source)
        options = dict(parse_qsl(query, keep_blank_values=True))
        if not (source in self or is_file(reference) or source in installed()):
            raise UsageError(f"--system {source}: no such plug-in is installed")
        try:
            with contextlib.redirect_stdout(sys.stderr):  # a plug-in may print while it is imported
                definition = self._definition_of(source, in_file=is_file(reference))
            if isinstance(definition, type) and issubclass(definition, Plugin):
                return from_plugin(Path(source).name, definition, options)
            if options:
                raise UsageError(f"--system-option {min(options)}: {source} takes no options")
            return cast(System, definition() if isinstance(definition, type) else definition)
        except UsageError:
            raise
        except NotUtf8Error as error:
            raise UsageError(f"--system {source} {error}") from None
        except FileTooLargeError:
            raise UsageError(f"--system {source} {PLUGIN_FILE.refusal}") from None
        except (Exception, SystemExit) as error:
            raise UsageError(f"--system {source}: {failure_text(error)}") from None

    def _definition_of(self, source: str, *, in_file: bool) -> Any:
        """Return what a name or a file defines: a `Plugin` class, or a `System` or its class."""
        if source in self:
            built_in = self[source]
            if isinstance(built_in, PluginSystem):
                return type(built_in.plugin)  # to make another instance, with other options
            return built_in
        if in_file:
            return _find_single_system(_import_plugin_file(source))
        return _find_single_system(installed()[source].load())


def _import_plugin_file(path: str) -> ModuleType:
    module = ModuleType(f"system_plugin:{path}")
    sys.modules[module.__name__] = module
    module.__file__ = path
    exec(compile(decode_text(read_within(PLUGIN_FILE, Path(path))), path, "exec", dont_inherit=True), vars(module))
    return module


def _find_single_system(loaded: Any) -> Any:
    """Return the given `Plugin` or `System`, or the only one that the given module defines."""
    candidates = _leaf_classes(loaded) if isinstance(loaded, ModuleType) else [loaded]
    systems = [candidate for candidate in candidates if _is_system_or_plugin(candidate)]
    if len(systems) != 1:
        raise PluginError(f"expected one subclass of confman_tui.plugin.Plugin, found {len(systems)}")
    (system,) = systems
    if inspect.isabstract(system):
        raise PluginError(f"{system.__name__} lacks {', '.join(sorted(system.__abstractmethods__))}")
    return system


def _leaf_classes(module: ModuleType) -> list[Any]:
    """Return the classes that the module defines itself, except for those that are a base of another one."""
    all_classes = [value for value in vars(module).values() if isinstance(value, type)]
    own_classes = [cls for cls in all_classes if cls.__module__ == module.__name__]
    bases: list[type] = []
    for cls in own_classes:
        bases += cls.__bases__
    return [cls for cls in own_classes if cls not in bases]


def _is_system_or_plugin(candidate: Any) -> bool:
    """Recognise a `System`, or its class, by one of its members, and a `Plugin` class by its bases."""
    return hasattr(candidate, "status_reader") or Plugin in getattr(candidate, "__mro__", ())
