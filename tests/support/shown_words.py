"""Collects the titles, headings and labels of results and views from the source of the code that builds them."""

import ast
from pathlib import Path

import confman_tui

PACKAGE = Path(confman_tui.__file__).parent


def _texts(node, scope):
    """Yield the literal texts that an expression can hold, following the variables of ``scope`` once."""
    match node:
        case ast.Constant(str(text)):
            yield text
        case ast.Tuple(parts) | ast.List(parts) | ast.BoolOp(_, parts) | ast.Dict(parts):
            for part in parts:
                yield from _texts(part, scope)
        case ast.IfExp(_, left, right) | ast.BinOp(left, _, right):
            yield from _texts(left, scope)
            yield from _texts(right, scope)
        case ast.Starred(inner) | ast.Call(ast.Name("tuple" | "list"), [inner]):
            yield from _texts(inner, scope)
        case ast.Name(name) if scope is not None:
            for value in _assigned_values(name, scope):
                yield from _texts(value, None)


def _assigned_values(name, scope):
    for node in ast.walk(scope):
        match node:
            case ast.Assign([ast.Name(target)]) | ast.AugAssign(ast.Name(target)) | ast.AnnAssign(ast.Name(target)):
                if target == name:
                    yield node.value


def _modules(folder, containing=""):
    sources = (path.read_text(encoding="utf-8") for path in sorted(folder.rglob("*.py")))
    return (ast.parse(source) for source in sources if containing in source.lower())


def dashboard_columns():
    for module in _modules(PACKAGE / "tui", containing="column("):
        for node in ast.walk(module):
            match node:
                case ast.Call(ast.Name(name), [title, *_]) if name.lower().endswith("column"):
                    yield from _texts(title, None)


def headings():
    """Yield the titles of tables, tiles and notes, the columns' headings, and the names in ``(name, value)`` rows."""
    for module in _modules(PACKAGE / "presentation"):
        for node in ast.walk(module):
            match node:
                case ast.Call(ast.Name("Table" | "Tile"), [title, second, *_]):
                    yield from _texts(title, module)
                    yield from _texts(second, module)
                case ast.Call(ast.Attribute(_, "of_pairs") | ast.Name("Remark"), [title, *_]):
                    yield from _texts(title, module)
                case ast.Tuple([ast.Constant(str(name)), value, *_]) if not isinstance(value, ast.Constant):
                    yield name


def reasons():
    """Yield the short reasons that are not members of `Reason`."""
    for module in _modules(PACKAGE, containing="reason("):
        for node in ast.walk(module):
            match node:
                case ast.Call(ast.Name("Reason"), [word]):
                    yield from _texts(word, module)


def _first_arguments(folder, *functions):
    """Yield the literal first arguments of all calls of these functions, methods or classes."""
    for module in _modules(folder):
        for node in ast.walk(module):
            match node:
                case ast.Call(ast.Name(name) | ast.Attribute(_, name), [first, *_]) if name in functions:
                    yield from _texts(first, None)


def node_view_labels_and_graph_titles():
    yield from _first_arguments(PACKAGE / "tui" / "nodes", "_cell", "NamedValue")
    yield from _first_arguments(PACKAGE / "tui", "Plot")


def header_badges():
    return _first_arguments(PACKAGE / "tui" / "widgets", "_badge", "_leader_part")


def check_names():
    for module in _modules(PACKAGE, containing="check"):
        for node in module.body:
            match node:
                case ast.Assign([ast.Name(name)], ast.Constant(str(text))) if name.endswith(("CHECK", "CHECK_NAME")):
                    yield text
