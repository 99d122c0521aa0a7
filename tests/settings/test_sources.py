"""Flag, environment, settings file and dialog read each value alike, and in one way alone."""

import json
import re
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.core.errors import UsageError
from confman_tui.settings import from_fields, resolve
from confman_tui.settings.command_line import parse
from confman_tui.settings.options import BY_NAME
from confman_tui.settings.values import MAX_USERS

IN_DIALOGS = ("users", "rate", "duration", "payload", "warmup", "repeat")
OTHERS = ("tier", "entries", "poll", "probe", "wait", "workers", "verify", "reads", "demo-ports", "demo-nodes")

_digits = st.integers(0, 120_000).map(str)
_grouped = st.integers(1000, 9_999_999).flatmap(
    lambda number: st.sampled_from(",._' ").map(lambda mark: f"{number:,}".replace(",", mark))
)
_decimals = st.tuples(st.integers(0, 999), st.sampled_from(".,"), st.integers(0, 999)).map(
    lambda parts: f"{parts[0]}{parts[1]}{parts[2]}"
)
_number = st.one_of(_digits, _grouped, _decimals)
_units = ("", "", "", "s", "ms", " min", "h", "KB", "mb", " B", "/s", "k", "%")
_amount = st.tuples(_number, st.sampled_from(_units)).map("".join)
_list = st.lists(_amount, min_size=1, max_size=4).flatmap(
    lambda parts: st.sampled_from((",", ", ", ";")).map(lambda separator: separator.join(parts))
)
_word = st.sampled_from(
    ("on", "Off", "YES", "auto", "all", "Large", "x-large", "sample:10", "leader", '"10"', "\u201c10\u201d", "-1")
)
_any = st.text(st.characters(exclude_characters="\0\r\n", exclude_categories=["Cs"]), min_size=1, max_size=8)
texts = st.one_of(_amount, _list, _word, _any).filter(lambda text: text.strip() and not text.startswith("--"))
_numbers = st.one_of(st.integers(0, 120_000), st.floats(0, 5000).map(lambda number: round(number, 3)))


def _asked(name, read):
    """The value, or the sentence without the name of the source."""
    steps = {"users": "user_steps", "payload": "payload_steps"}.get(name, BY_NAME[name].field)
    try:
        found = read()
    except (UsageError, ValueError) as error:
        return re.sub(rf"^.*?{name}: |^CONFMAN_BENCH_[A-Z_]+: ", "", str(error).replace("--", ""), count=1)
    return getattr(found, BY_NAME[name].field), getattr(found, steps)


def _in_file(name, toml):
    with TemporaryDirectory() as folder:
        file = Path(folder, "config.toml")
        file.write_text(f"{name} = {toml}\n", encoding="utf-8")
        return resolve("bench", {}, {}, file).settings


@pytest.mark.heavy
@settings(deadline=None, max_examples=150)
@given(st.sampled_from(IN_DIALOGS + OTHERS), texts)
def test_every_source_reads_a_text_alike(name, text):
    setting = BY_NAME[name]
    said = _asked(name, lambda: resolve("bench", parse([f"--{name}={text}"]).flags, {}).settings)
    assert _asked(name, lambda: resolve("bench", {}, {str(setting.env_variable): text}).settings) == said
    assert _asked(name, lambda: _in_file(name, json.dumps(text, ensure_ascii=False))) == said
    if name in IN_DIALOGS:
        assert _asked(name, lambda: from_fields({name: text})) == said


@pytest.mark.heavy
@settings(deadline=None, max_examples=60)
@given(
    st.sampled_from(IN_DIALOGS), st.one_of(st.integers(0, 120_000), st.floats(0, 5000).map(lambda one: round(one, 3)))
)
def test_a_number_of_the_file_means_what_its_text_means(name, number):
    text = f"{number:.0f}" if number == int(number) else str(number)
    assert _asked(name, lambda: _in_file(name, str(number))) == _asked(name, lambda: from_fields({name: text}))


@pytest.mark.parametrize(
    ("name", "text", "both"),
    [
        ("payload", "1,500", ("1500", "1 and 500")),
        ("payload", "1,5MB", ("1.5MB", "1 and 5MB")),
        ("payload", "1.024", ("1024", "1.024")),
        ("users", "10,100", ("10100", "10 and 100")),
        ("rate", "1,500", ("1500", "1.5")),
        ("duration", "1,500", ("1500", "1.5")),
    ],
)
def test_what_can_be_meant_in_two_ways_is_refused_with_both(name, text, both):
    with pytest.raises(ValueError, match=" can mean ") as refused:
        from_fields({name: text})
    assert all(meaning in str(refused.value) for meaning in both)


@pytest.mark.heavy
@settings(deadline=None, max_examples=60)
@given(st.integers(1, 999), st.integers(1, 1500))
def test_a_list_is_refused_only_where_it_can_be_one_number(first, second):
    if first >= second:
        first, second = second, first + 1
    one_number = 100 <= second <= 999 and int(f"{first}{second}") <= MAX_USERS
    if one_number:
        with pytest.raises(ValueError, match=" can mean "):
            from_fields({"users": f"{first},{second}"})
    else:
        assert from_fields({"users": f"{first},{second}"}).user_steps == (first, second)
    assert from_fields({"users": f"{first}, {second}"}).user_steps == (first, second), "as the sentence says"


@pytest.mark.parametrize("line", ["{}a = 1", "[{}a]", "a = {{ {}a = 1 }}"])
def test_a_key_of_very_many_parts_is_refused_before_it_is_parsed(tmp_path, line):
    (path := tmp_path / "config.toml").write_text(line.format('a."b" .' * 50_000))
    with pytest.raises(UsageError, match="at most 40 parts"):
        resolve("bench", {}, {}, path)
