"""The line that says whether two sides ran other code."""

import pytest

from confman_tui.results.comparison.code_change import code_change_text, is_same_build
from confman_tui.results.manifest import Build, Manifest
from confman_tui.results.run_kind import RunKind

A, B = "3f9a21aa", "c07d4ebb"


def run(*hashes, process="", complete=True, outdated=False, commit="", edited=None):
    build = Build(hashes=hashes, complete=complete, outdated=outdated, processes=(process,)) if process else None
    return Manifest(id="run", kind=RunKind.SCENARIO, started=0, build=build, git_commit=commit * 40, git_edited=edited)


@pytest.mark.parametrize(
    ("old", "new", "text", "is_same"),
    [
        (run(A, process="1"), run(B, process="2"), "build 3f9a21 → c07d4e", False),
        (run(A, process="1"), run(A, process="2"), "same build", True),
        (run(A, process="1"), run(A, process="1"), "same build (not restarted)", True),
        (run(A, process="1"), run(process="1", outdated=True), "same build (rebuilt, but not restarted)", True),
        (
            run(A, process="1"),
            run(process="2", outdated=True),
            "build 3f9a21 → unknown (rebuilt, but not restarted)",
            None,
        ),
        (run(A, process="1"), run(A, B, process="2"), "build 3f9a21 → 3f9a21+c07d4e", False),
        (
            run(A, B, process="1"),
            run(A, B, process="2"),
            "same builds, which differ between the nodes: 3f9a21+c07d4e",
            True,
        ),
        (run(A, process="1", complete=False), run(B, process="2", complete=False), "build 3f9a21 → c07d4e", False),
        (run(A, process="1", complete=False), run(A, process="1", complete=False), "", None),
        (run(process="1"), run(process="2"), "", None),
        (run(), run(A, process="1"), "", None),
        (run(), run(), "", None),
    ],
)
def test_the_same_build_needs_evidence(old, new, text, is_same):
    assert (code_change_text([old], [new]), is_same_build([old], [new])) == (text, is_same)


def test_one_run_of_an_unknown_build_is_enough_for_doubt():
    assert is_same_build([run(A, process="1"), run()], [run(A, process="2")]) is None


@pytest.mark.parametrize(
    ("old", "new", "text"),
    [
        (
            run(A, process="1", commit="a", edited=False),
            run(B, process="2", commit="a", edited=True),
            "build 3f9a21 → c07d4e · commit aaaaaaa, edited",
        ),
        (run(A, process="1", commit="a"), run(A, process="2", commit="b"), "same build · commit aaaaaaa → bbbbbbb"),
        (run(commit="a", edited=True), run(commit="a", edited=False), "commit aaaaaaa, edited → aaaaaaa"),
        (run(commit="a"), run(commit="a"), ""),
        (run(), run(commit="a"), ""),
    ],
)
def test_the_commit_is_named_beside_a_build_or_if_it_differs(old, new, text):
    assert code_change_text([old], [new]) == text


def test_a_side_without_saved_runs_has_no_known_build():
    assert (is_same_build([], []), is_same_build([], [run(A, process="1")])) == (None, None)
