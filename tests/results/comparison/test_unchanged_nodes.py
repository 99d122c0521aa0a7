"""A comparison says which of the nodes' settings differed, and calls no change of unchanged nodes better or worse."""

import pytest
from msgspec import structs

from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.building.comparison_bars import overview_bars
from confman_tui.presentation.building.comparisons import comparison_page, overview_page
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.presentation.tables.terminal import Terminal
from confman_tui.results.comparison.code_change import code_text
from confman_tui.results.comparison.documents import comparisons_document
from confman_tui.results.manifest import Build, ClusterInfo, NodeSettings
from confman_tui.tui.saved_runs.row_marks import mark_of
from tests.support.suite_runs import compare_results, run

ON = NodeSettings(values={"Audit.Enabled": True, "Raft.SnapshotInterval": 300}, hash="a")
OFF = NodeSettings(values={"AUDIT.ENABLED": False, "Raft.SnapshotInterval": 300}, hash="b")


def built(**fields):
    return {"build": Build(**{"hashes": ("3f9a21aa",), "complete": True, **fields})}


def compared(old, new, **of_new_run):
    """The new side is 3 times as fast."""
    sides = zip((run(30), run(10, **of_new_run)), (old, new), strict=True)
    return compare_results(*((structs.replace(saved, **fields), result) for (saved, result), fields in sides))


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (built(), built()),
        (built(settings=ON), built(settings=ON)),
        pytest.param(built(), built(settings=ON, runtime_hash="aa"), id="one side has recorded less"),
        (built() | {"git_commit": "a" * 40}, built() | {"git_commit": "b" * 40}),
    ],
)
def test_a_change_of_unchanged_nodes_has_no_mark(old, new):
    comparison = compared(old, new)
    page = overview_page([comparison])
    assert (page.head.badge.glyph, page.head.badge.text) == ("▲", "writes are 3× as fast, but the build is the same")
    assert "same build" not in page.intro
    assert ([bar.mark for bar in overview_bars([comparison]).bars], mark_of(comparison)) == (["?"], None)
    assert comparisons_document([comparison])["verdict"] == "better"


@pytest.mark.parametrize(
    ("old", "new", "line"),
    [
        (built(settings=ON), built(settings=OFF), "same build · Audit.Enabled true → false"),
        (
            built(settings=ON) | {"audit_trail": True},
            built(settings=OFF) | {"audit_trail": False},
            "same build · Audit.Enabled true → false",
        ),
        (built() | {"audit_trail": True}, built() | {"audit_trail": False}, "same build · audit trail on → off"),
        (
            built(settings=ON),
            built(settings=NodeSettings(values={"Audit.Enabled": None}, hash="b")),
            "same build · Audit.Enabled true → differs by node, Raft.SnapshotInterval 300 → unset",
        ),
        (
            built(settings=ON),
            built(settings=structs.replace(ON, hash="b")),
            "same build · other settings, though no number or boolean differs",
        ),
        (built(runtime_hash="aa"), built(runtime_hash="bb"), "build 3f9a21 with another runtimeconfig.json"),
        (built(), built(hashes=("c07d4ebb",)), "build 3f9a21 → c07d4e"),
        (built(), built(complete=False), ""),
        (
            built() | {"cluster": ClusterInfo(demo=True)},
            built() | {"cluster": ClusterInfo(demo=True, rtt_ms=9)},
            "same build",
        ),
        (*[built() | {"cluster": ClusterInfo(system="etcd")}] * 2, "same build"),
    ],
)
def test_any_other_change_keeps_its_mark_and_says_what_differed(old, new, line):
    comparison = compared(old, new)
    assert (overview_page([comparison]).head.badge.glyph, code_text([comparison])) == ("✓", line)
    assert mark_of(comparison) is not None


def test_lost_writes_are_marked_whatever_the_build():
    comparison = compared(built(), built(), verification=Verification(acknowledged=1000, checked=1000, lost=1))
    assert overview_page([comparison]).head.badge.glyph == "✗"
    assert {bar.mark for bar in overview_bars([comparison]).bars} == {"✗"}


@pytest.mark.parametrize(
    ("old", "new", "same", "details"),
    [
        ({}, {}, (None, None), "Nothing that was recorded. Unknown: the nodes' build and settings."),
        (built(), built(settings=ON), (True, None), "Nothing that was recorded. Unknown: the nodes' settings."),
        (built(settings=ON), built(settings=ON), (True, True), "Nothing that was recorded."),
        (built(settings=ON), built(settings=OFF), (True, False), "Audit.Enabled true false setting"),
        (built(runtime_hash="aa"), built(runtime_hash="bb"), (False, None), "runtimeconfig.json aa bb build"),
    ],
)
def test_the_details_and_the_json_claim_no_more_than_was_recorded(old, new, same, details):
    comparison = compared(old, new)
    (document,) = comparisons_document([comparison])["comparisons"]
    assert (document["same_build"], document["same_settings"]) == same
    lines = render_text([comparison_page([comparison], with_graphs=False)], Terminal(100)).splitlines()
    assert details in [" ".join(line.split()) for line in lines]
