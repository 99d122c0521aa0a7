"""``check FILE``: register histories as JSON Lines."""

import json
from math import inf

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.checks import linearizability
from confman_tui.cli import main
from confman_tui.history import jepsen
from confman_tui.history.linearizability import Interval
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from tests.support.every_order import fits_in_some_order


def event(process, type, f, value=None, **more):
    return json.dumps({"process": process, "type": type, "f": f, "value": value, **more})


def done(f, value, type="ok", process=0, **more):
    return [event(process, "invoke", f, None if f == "read" else value, **more), event(process, type, f, value, **more)]


@pytest.fixture
def check(tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))

    def run(lines):
        (tmp_path / "history").write_bytes("\r\n".join(lines).encode("utf-8-sig", "surrogateescape"))
        return main(["check", str(tmp_path / "history")]), "".join(capsys.readouterr())

    return run


@pytest.mark.parametrize(
    ("lines", "code"),
    [
        ([*done("read", None), *done("write", 0), "", *done("cas", [0, "a"]), *done("read", "a")], 0),
        (done("read", 0), 10),
        ([*done("write", 1), *done("read", True)], 10),
        ([*done("write", 1, "fail"), *done("read", 1)], 10),
        ([*done("write", 1), *done("cas", [2, 3])], 10),
        ([*done("write", 1, "info", 9), *done("write", 2), *done("read", 1)], 0),
        ([event(9, "invoke", "write", 1), *done("read", None), *done("read", 1)], 0),
        ([*done("read", 1), event(9, "invoke", "write", 1)], 10),
        ([*done("write", 1, key="a"), *done("read", None, key="b")], 0),
    ],
)
def test_verdicts(check, lines, code):
    assert check(lines)[0] == code


def test_a_violation_in_a_long_history_is_shown_by_a_few_operations(check):
    code, said = check(
        [*(line for n in range(5000) for line in done("write", n)), *done("read", 4998, process="\x1b[2J")]
    )
    assert code == 10
    assert "at line 10002" in said
    assert [line.split()[-3:-1] for line in said.splitlines() if "━" in line] == [
        ["write", "4998"],
        ["write", "4999"],
        ["read", "4998"],
    ]
    assert "\x1b" not in said


@pytest.mark.parametrize(
    "line",
    [
        *("{", "[]", "\udcff", '{"value":' + "[" * 30_000, '{"process":1,"type":"invoke","f":"write"}'),
        *(event(0, "invoke", "read"), event(1, "ok", "read"), event(0, "ok", "read"), event(0, "ok", "write", 2)),
        *(event(1, "invoke", "add"), event(1, "invoke", "cas", 1), event(1, "invoke", "read", time=4)),
        event(1, "invoke", "write", "x" * jepsen.MAX_LINE_BYTES),
    ],
    ids=lambda line: ascii(line[:60]),
)
def test_a_malformed_line_is_named(check, line):
    code, said = check([event(0, "invoke", "write", 1, time=5), line])
    assert (code, said.count("\n")) == (2, 1)
    assert ("is not UTF-8 text (line 2): " if line == "\udcff" else ", line 2: ") in said


def test_an_empty_file_and_one_over_the_limit_are_refused(check, monkeypatch):
    assert check([])[0] == 2
    monkeypatch.setattr(jepsen, "MAX_LINES", 3)
    assert "line 4: over the limits of 3 lines" in check(done("write", 1) * 2)[1]


def test_a_search_that_gives_up_is_undecided_and_hides_no_other_violation(check, monkeypatch):
    monkeypatch.setattr(linearizability, "MAX_STEPS", 100)
    hard = [*(event(n, type, "write", n) for type in ("invoke", "ok") for n in range(30)), *done("read", 99)]
    assert check(hard)[0] == 11
    assert check([*hard, *done("read", 1, key="other")])[0] == 10


@st.composite
def operations(draw):
    kind, outcome = (
        draw(st.sampled_from(list(jepsen.JEPSEN_FUNCTION_BY_KIND))),
        WriteOutcome(draw(st.sampled_from([0, 0, 1, 2, 2]))),
    )
    value, expected, start, length = (draw(st.integers(0, most)) for most in (2, 2, 9, 3))
    return Operation(kind, "n", "k", value, start, start + length, "", outcome, revision=expected)


@pytest.mark.heavy
@settings(max_examples=400)
@given(st.lists(operations(), min_size=1, max_size=6))
def test_exported_and_parsed_it_has_the_verdict_of_trying_every_order(history):
    def step(state, one):
        if one.kind is Kind.REGISTER_READ:
            return not one.ok or one.value == state, state
        applies = one.kind is Kind.REGISTER_WRITE or one.revision == state
        return applies or not one.ok, one.value if applies else state

    possible = [one for one in history if one.outcome is not WriteOutcome.REFUSED]
    expected = fits_in_some_order([Interval(one, one.start, one.end if one.ok else inf) for one in possible], 0, step)
    parsed = jepsen.ParsedHistory(line.encode() for line in jepsen.jepsen_lines(history))
    assert linearizability.check_linearizable(parsed).exit_code == (0 if expected else 10)
