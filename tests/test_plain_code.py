"""The project's own linter finds what is planted, and nothing else."""

import textwrap

import pytest

from tests.support.plain_code import MAX_COMPLEXITY, main, problems_in


def function_with_complexity(complexity, keyword="def"):
    return f"{keyword} planted(x):\n    return " + " or ".join(["x"] * complexity) + "\n"


def test_the_limit_itself_is_allowed():
    assert problems_in(function_with_complexity(MAX_COMPLEXITY)) == []


@pytest.mark.parametrize("keyword", ["def", "async def"])
@pytest.mark.parametrize("outer", ["if True:", "class Outer:", "def outer():"])
def test_a_complex_function_is_named_wherever_it_is(outer, keyword):
    source = f"{outer}\n" + textwrap.indent(function_with_complexity(21, keyword), "    ")
    assert problems_in(source) == [(2, "planted has a complexity of 21, above 20")]


@pytest.mark.parametrize(
    "code",
    [
        "[note] * (runs > 1)",
        "(runs > 1) * 's'",
        "f'{runs} runs' * (not runs)",
        "text * bool(runs)",
        "(note,) * any(runs)",
        "[note] * (runs and not quiet)",
        "text *= runs in known",
    ],
)
def test_a_boolean_factor_is_found(code):
    ((line, message),) = problems_in(code)
    assert line == 1
    assert "a boolean as a factor" in message


@pytest.mark.parametrize("code", ["' ' * width", "[None] * len(runs)", "100 * (share or 0.0)", "2 * (not x or 3)"])
def test_other_products_are_allowed(code):
    assert problems_in(code) == []


@pytest.mark.parametrize(
    "code",
    [
        "self.cluster.monitor.recorder.stream.wait_s = 1",
        "session.cluster.dataset.count += 1",
        "self.log.cycles[-1].limit = 1",
        "first, self.run.load.users = 1, 2",
        "self.timeline.lanes.styles = None",
    ],
)
def test_an_assignment_through_a_chain_is_found(code):
    ((line, message),) = problems_in(code)
    assert line == 1
    assert "set through a chain" in message


@pytest.mark.parametrize(
    "code", ["self.state.phase = 1", "self.cards.styles.height = 3", "wait_s = self.cluster.monitor.recorder.wait_s"]
)
def test_an_own_part_a_library_and_reading_through_a_chain_are_allowed(code):
    assert problems_in(code) == []


def test_the_command_fails_and_names_the_place(tmp_path, capsys):
    path = tmp_path / "module.py"
    path.write_text(function_with_complexity(2))
    assert main([str(path)]) == 0
    path.write_text(function_with_complexity(21))
    assert main([str(tmp_path)]) == 1
    assert capsys.readouterr().out.startswith(f"{path}:1: planted ")


def test_a_folder_without_code_does_not_pass(tmp_path):
    with pytest.raises(SystemExit, match="2"):
        main([str(tmp_path)])


@pytest.mark.parametrize(
    "code",
    ["asyncio.create_task(work())", "get_running_loop().create_task(work())", "ensure_future(work())", "Thread()"],
)
def test_unsupervised_background_work_is_found(code):
    ((_, message),) = problems_in(code)
    assert "can lose an exception" in message


@pytest.mark.parametrize("code", ["start_task(work())", "tasks.create_task(work())", "thread: threading.Thread"])
def test_supervised_background_work_is_allowed(code):
    assert problems_in(code) == []


def test_names_for_the_type_checker_need_annotations_as_text():
    code = "from typing import TYPE_CHECKING\n"
    ((line, message),) = problems_in(code)
    assert line == 1
    assert "__future__" in message
    assert problems_in(f"from __future__ import annotations\n{code}") == []
