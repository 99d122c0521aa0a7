"""A linter for five rules of this project that ruff does not have: ``python -m tests.support.plain_code [PATH...]``.

- No function has a cyclomatic complexity above 20, as radon counts it (with each ``and``, ``or`` and comprehension).
- No text, list or tuple is multiplied by a boolean.
- Nothing is set through a chain of objects, as in ``a.b.c.d = 1``, except for the attributes of a library's objects.
- Tasks and threads start only through the functions that supervise them, or in a ``TaskGroup`` named ``tasks``.
- A module that imports names only for the type checker keeps its annotations as text. Textual reads the signature of
  each callback, which would evaluate them.
"""

import argparse
import ast
import sys
from collections.abc import Iterator
from pathlib import Path

from radon.visitors import ComplexityVisitor

MAX_COMPLEXITY = 20
_PACKAGE = Path(__file__).parents[2] / "confman_tui"
_BOOLEAN_FUNCTIONS = ("bool", "any", "all", "isinstance")
_MAX_DOTS_IN_TARGET = 2
_OBJECTS_OF_LIBRARIES = {"styles", "conf", "environment", "_environment"}
"""The attributes that hold Textual's styles, PySyncObj's configuration and Locust's environment."""
_SUPERVISED_STARTS = {"create_task": "start_task", "ensure_future": "start_task", "Thread": "start_thread"}
_STARTING_FUNCTIONS = {*_SUPERVISED_STARTS.values(), "_start_awaited"}


def problems_in(source: str) -> list[tuple[int, str]]:
    """Return (line, message) for each breach of a rule."""
    tree = ast.parse(source)
    rules = (_complex_functions, _boolean_factors, _chained_targets, _unsupervised_starts, _undefined_annotations)
    return sorted(problem for rule in rules for problem in rule(tree))


def _undefined_annotations(tree: ast.AST) -> Iterator[tuple[int, str]]:
    imported = {node.name: node.lineno for node in ast.walk(tree) if isinstance(node, ast.alias)}
    if "TYPE_CHECKING" in imported and "annotations" not in imported:
        yield imported["TYPE_CHECKING"], "with TYPE_CHECKING, add `from __future__ import annotations`"


def _unsupervised_starts(node: ast.AST) -> Iterator[tuple[int, str]]:
    if isinstance(node, ast.FunctionDef) and node.name in _STARTING_FUNCTIONS:
        return
    if isinstance(node, ast.Call):
        owner, _, name = ast.unparse(node.func).rpartition(".")
        if name in _SUPERVISED_STARTS and owner != "tasks":
            yield node.lineno, f"{name} can lose an exception; use {_SUPERVISED_STARTS[name]}"
    for child in ast.iter_child_nodes(node):
        yield from _unsupervised_starts(child)


def _complex_functions(tree: ast.AST) -> Iterator[tuple[int, str]]:
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            (function,) = ComplexityVisitor.from_ast(node).functions
            if function.complexity > MAX_COMPLEXITY:
                yield node.lineno, f"{node.name} has a complexity of {function.complexity}, above {MAX_COMPLEXITY}"


def _boolean_factors(tree: ast.AST) -> Iterator[tuple[int, str]]:
    """Find products with a boolean. Those of numbers count too, since a name does not show what it holds."""
    for node in ast.walk(tree):
        if isinstance(node, ast.BinOp):
            factors = [node.left, node.right]
        elif isinstance(node, ast.AugAssign):
            factors = [node.value]
        else:
            continue
        if isinstance(node.op, ast.Mult) and any(map(_is_boolean, factors)):
            yield node.lineno, f"a boolean as a factor; use `if`: {ast.unparse(node)}"


def _is_boolean(node: ast.expr) -> bool:
    match node:
        case ast.Compare() | ast.UnaryOp(op=ast.Not()):
            return True
        case ast.Call(func=ast.Name(id=name)):
            return name in _BOOLEAN_FUNCTIONS
        case ast.BoolOp(values=values):  # but not a default, as in ``count or 0``
            return _is_boolean(values[-1])
    return False


def _chained_targets(tree: ast.AST) -> Iterator[tuple[int, str]]:
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store):
            names = _attribute_names(node)
            if len(names) > _MAX_DOTS_IN_TARGET and _OBJECTS_OF_LIBRARIES.isdisjoint(names[:-1]):
                yield node.lineno, f"set through a chain; pass it as an argument, or ask the owner: {ast.unparse(node)}"


def _attribute_names(node: ast.expr) -> list[str]:
    match node:
        case ast.Attribute(value=owner, attr=name):
            return [*_attribute_names(owner), name]
        case ast.Subscript(value=container):
            return _attribute_names(container)
    return []


def main(argv: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument(
        "paths", nargs="*", type=Path, default=[_PACKAGE], help="files or folders; default: the package"
    )
    paths = []
    for given in parser.parse_args(argv).paths:
        files = [given] if given.is_file() else sorted(given.rglob("*.py"))
        if not files:
            parser.error(f"no Python file is at {given}")
        paths += files
    problems = [f"{path}:{line}: {text}" for path in paths for line, text in problems_in(path.read_text("utf-8"))]
    for problem in problems:
        print(problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
