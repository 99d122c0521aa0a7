"""Prepares a worker for importing a locustfile, and describes the imported file or the reason why the import failed."""

import hashlib
import json
import os
import sys
import traceback
from collections.abc import Mapping, Sequence
from pathlib import Path

from confman_tui.core.environment import stop_exporting_secrets
from confman_tui.core.secret import hide
from confman_tui.features.locustfiles.load.protocol import LoadLocustfile

_LIBRARY_PATH_PREFIXES = (os.path.dirname(os.__file__), os.path.dirname(__file__), "<frozen")  # noqa: PTH120


def prepare_import(job: LoadLocustfile) -> None:
    """Set the ``BENCH_*`` environment variables and the import path."""
    plan = job.plan
    os.environ.update(
        BENCH_API_KEY=plan.api_key or os.environ.get("BENCH_API_KEY", ""),
        BENCH_KEY_REGISTRY_FILE=job.registry_file,
        BENCH_NAMESPACES=json.dumps(plan.namespaces),
        BENCH_PAYLOAD_SIZE=str(plan.payload_bytes),
    )
    stop_exporting_secrets()
    sys.dont_write_bytecode = True
    for path in reversed(plan.workload.locustfiles):
        sys.path.insert(0, str(Path(path).parent))  # for imports within tasks, too


def is_library_file(filename: str) -> bool:
    """Return whether a source file belongs to Python, an installed package or this worker, and not to the user."""
    return filename.startswith(_LIBRARY_PATH_PREFIXES) or not {"site-packages", "dist-packages"}.isdisjoint(
        Path(filename).parts
    )


def import_error_text(error: BaseException, path: str) -> str:
    """Describe an exception in one line, with its innermost place in the user's code."""
    places = [(frame.filename, frame.lineno) for frame in traceback.extract_tb(error.__traceback__)]
    text = str(error)
    if isinstance(error, SyntaxError) and error.filename:
        places, text = [*places, (error.filename, error.lineno)], error.msg
    user_places = [f"{file}:{line}" for file, line in places if file == path or not is_library_file(file)]
    return f"{user_places[-1] if user_places else path}: {type(error).__name__}: {hide(text)}"


def digest(paths: Sequence[str], options: Mapping[str, str] | None = None) -> str:
    """Return the first 12 hex digits of a SHA-256 over the locustfiles, the modules that they imported from their
    folders, and the user's Locust ``options``."""
    folders = {Path(path).parent for path in paths}
    modules = (
        getattr(module, "__file__", None) for module in list(sys.modules.values()) if _is_outside_confman_tui(module)
    )
    sibling_files = {
        file for file in modules if file and not folders.isdisjoint(Path(file).parents) and not is_library_file(file)
    }
    hasher = hashlib.sha256()
    for file in (*paths, *sorted(sibling_files.difference(paths))):
        hasher.update(Path(file).read_bytes() if Path(file).is_file() else b"")
    if options:
        hasher.update(json.dumps(options, sort_keys=True).encode())
    return hasher.hexdigest()[:12]


def _is_outside_confman_tui(module: object) -> bool:
    return not getattr(module, "__name__", "").startswith("confman_tui")
