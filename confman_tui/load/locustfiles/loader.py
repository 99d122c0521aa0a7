"""Imports a locustfile in a worker, and rejects unsupported features such as load shapes and custom arguments."""

from __future__ import annotations

import argparse
import hashlib
import json
import os
import sys
import traceback
from pathlib import Path
from typing import Any

import locust
from locust import argument_parser
from locust.env import Environment
from locust.util.load_locustfile import load_locustfile

from confman_tui.core.errors import UsageError
from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.locustfiles.protocol import LoadLocustfile

_LIBRARY_PATH_PREFIXES = (os.path.dirname(os.__file__), os.path.dirname(__file__), "<frozen")  # noqa: PTH120


def load(job: LoadLocustfile) -> Any:
    """Set the ``BENCH_*`` environment variables, import the file, and return its `Environment`. Raises UsageError."""
    plan, path = job.plan, job.plan.workload.locustfile
    os.environ.update(
        BENCH_API_KEY=plan.api_key,
        BENCH_KEY_REGISTRY_FILE=job.registry_file,
        BENCH_NAMESPACES=json.dumps(plan.namespaces),
        BENCH_PAYLOAD_SIZE=str(plan.payload_bytes),
    )
    os.unsetenv("BENCH_API_KEY")  # it stays in os.environ, but processes that the file starts don't inherit it
    sys.argv = ["locust", "-f", path]
    sys.dont_write_bytecode = True
    sys.path.insert(0, str(Path(path).parent))  # for imports within tasks, too
    try:
        classes, shapes = load_locustfile(path)
    except BaseException as error:
        raise UsageError(_format_import_error(error, path)) from None
    if shapes:
        raise UsageError(f"{path}: load shapes are not supported ({type(shapes[0]).__name__}); use --users 1,10,50")
    if custom := locust_hacks.custom_arguments(locust.events):
        raise UsageError(f"{path}: custom arguments are not supported ({custom[0]}); use environment variables")
    if not any(user.weight or user.fixed_count for user in classes.values()):
        raise UsageError(f"{path} has no User class to run; define a subclass of HttpUser, FastHttpUser or User")
    return Environment(
        user_classes=list(dict.fromkeys(classes.values())),
        events=locust.events,
        locustfile=Path(path).name,
        parsed_options=_parsed_options(job),
    )


def _parsed_options(job: LoadLocustfile) -> argparse.Namespace:
    plan, parser = job.plan, argument_parser.get_empty_argument_parser(default_config_files=[])
    argument_parser.setup_parser_arguments(parser)  # type: ignore[no-untyped-call]
    options: argparse.Namespace = parser.parse_args(args=["-f", plan.workload.locustfile, "--headless"])
    options.num_users = options.spawn_rate = plan.users
    options.run_time = plan.duration_s and plan.warmup_s + plan.duration_s
    return options


def is_library_file(filename: str) -> bool:
    """Return whether a source file belongs to Python, an installed package or this worker, and not to the user."""
    return filename.startswith(_LIBRARY_PATH_PREFIXES) or not {"site-packages", "dist-packages"}.isdisjoint(
        Path(filename).parts
    )


def _format_import_error(error: BaseException, path: str) -> str:
    places = [(frame.filename, frame.lineno) for frame in traceback.extract_tb(error.__traceback__)]
    text = str(error)
    if isinstance(error, SyntaxError) and error.filename:
        places, text = [*places, (error.filename, error.lineno)], error.msg
    user_places = [f"{file}:{line}" for file, line in places if file == path or not is_library_file(file)]
    return f"{user_places[-1] if user_places else path}: {type(error).__name__}: {text}"


def digest(path: str) -> str:
    """Return the first 12 hex digits of a SHA-256 over the locustfile and the modules it imported from its folder."""
    modules = (
        getattr(module, "__file__", None) for module in list(sys.modules.values()) if _is_outside_confman_tui(module)
    )
    sibling_files = {
        file for file in modules if file and Path(file).is_relative_to(Path(path).parent) and not is_library_file(file)
    }
    hasher = hashlib.sha256()
    for file in (path, *sorted(sibling_files - {path})):
        hasher.update(Path(file).read_bytes() if Path(file).is_file() else b"")
    return hasher.hexdigest()[:12]


def _is_outside_confman_tui(module: object) -> bool:
    return not getattr(module, "__name__", "").startswith("confman_tui")
