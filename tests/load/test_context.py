"""Writes are new and different each time, and the BENCH_ variables are taken or refused in words."""

import json
import lzma
import re
import zlib

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.clients.tls import TlsOptions
from confman_tui.core.errors import UsageError
from confman_tui.history.write_outcome import value_digest
from confman_tui.load.context import RunContext, context_from_variables
from confman_tui.load.operations.reads_and_writes import WriteMaker
from confman_tui.load.targets import TargetBoard, Targets
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.workloads.data.key_registry import read_registry
from tests.support.load_runs import plan, replace
from tests.support.tls_cluster import Authority


def maker(
    payload,
    *,
    namespaces=("a",),
    keys=(),
    kind=PayloadKind.RANDOM,
):
    the_plan = replace(plan(payload=payload), namespaces=namespaces, keys=keys, payload_kind=kind)
    return WriteMaker(the_plan, digests=True)


def value_of(write):
    """The value that a write brings."""
    value = json.loads(write.request.body or b"")["value"]
    assert isinstance(value, str)
    return value


GOOD = {"BENCH_API_KEY": "k", "BENCH_NAMESPACES": "bench-small-000, bench-small-001"}


@given(kind=st.sampled_from(PayloadKind), payload=st.integers(0, 3000), count=st.integers(1, 50))
def test_every_write_has_a_key_of_its_own_and_a_value_of_its_kind(kind, payload, count):
    made = maker(payload, namespaces=("a", "b"), kind=kind)
    writes = [made.next() for _ in range(count)]
    values = [value_of(write) for write in writes]
    assert len({write.key for write in writes}) == count
    assert all(re.fullmatch(r"key-[0-9a-f]{12}", write.key) for write in writes)
    assert all(len(value) == payload for value in values)
    assert [write.digest for write in writes] == [value_digest(value) for value in values]
    if kind is PayloadKind.JSON and payload >= 96:
        assert all(isinstance(json.loads(value)["backends"], list) for value in values)
    else:
        assert all(re.fullmatch(r"[A-Za-z0-9+/]*", value) for value in values)
    if kind is PayloadKind.SAME:
        assert len(set(values)) == 1
    elif payload >= 2:
        assert len(set(values)) == count
    assert [write.namespace for write in writes] == [("a", "b")[i % 2] for i in range(count)]
    assert all(write.request.path == f"/api/v1/namespaces/{write.namespace}/config/{write.key}" for write in writes)


def test_two_runs_never_write_the_same_key_nor_one_that_was_seeded():
    first = maker(100).next()
    token = int(first.key[4:9], 16)
    seeded = (("a", f"key-{(token + 1) % 16**5:05x}0000000"),)
    second = maker(100, keys=seeded).next()
    assert second.key[:9] not in (first.key[:9], seeded[0][1][:9])


def test_a_megabyte_is_a_megabyte():
    write = maker(1_000_000).next()
    value = value_of(write)
    assert len(value) == 1_000_000
    assert write.digest == value_digest(value)


def values_of(kind, size, count):
    made = maker(size, kind=kind)
    return [value_of(made.next()).encode() for _ in range(count)]


@pytest.mark.heavy
def test_random_values_can_be_compressed_no_further_than_base64_itself():
    """A quarter is base64's, and nothing repeats within a run."""
    whole = b"".join(values_of(PayloadKind.RANDOM, 1024, 1000))
    assert 1 - len(lzma.compress(whole)) / len(whole) <= 0.28


def test_json_compresses_as_configuration_does():
    values = values_of(PayloadKind.JSON, 1024, 1000)
    whole, large = b"".join(values), values_of(PayloadKind.JSON, 20_000, 1)[0]
    assert 3 <= len(whole) / len(zlib.compress(whole)) <= 5
    assert 3 <= len(large) / len(zlib.compress(large)) <= 5


@pytest.mark.parametrize("entry", [{"namespace": "n", "key": "k"}, ["n", "k"]], ids=["objects", "pairs"])
def test_a_registry_is_read(tmp_path, entry):
    path = tmp_path / "keys.json"
    path.write_text(json.dumps([entry, entry]))
    assert read_registry(path) == (("n", "k"), ("n", "k"))


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("{", "is not JSON"),
        ("[]", "at least one"),
        ("{}", "must hold a JSON list"),
        ('[["n","k"], ["n"]]', "entry 2"),
        ('[{"namespace":"n"}]', "entry 1"),
        ('[["n", 3]]', "entry 1"),
    ],
)
def test_a_malformed_registry_is_refused(tmp_path, text, said):
    path = tmp_path / "keys.json"
    path.write_text(text)
    with pytest.raises(UsageError, match=said) as raised:
        read_registry(path)
    assert str(path) in str(raised.value)


def test_a_registry_that_is_not_there_is_refused(tmp_path):
    with pytest.raises(UsageError, match="can't be read: No such file"):
        read_registry(tmp_path / "none.json")


def test_bench_variables_configure_the_context():
    shared = context_from_variables({**GOOD, "BENCH_PAYLOAD_SIZE": "10"}, "http://h:1/", reads=False, writes=True)
    write = shared.writes.next()
    assert write.namespace == "bench-small-000"
    assert len(value_of(write)) == 10
    assert shared.board.current.for_leader(3) == "http://h:1"
    assert len(value_of(context_from_variables(GOOD, "http://h:1", reads=False, writes=True).writes.next())) == 1024


@pytest.mark.parametrize(
    ("variables", "said"),
    [
        ({}, "variables BENCH_API_KEY, BENCH_KEY_REGISTRY_FILE, BENCH_NAMESPACES"),
        ({**GOOD}, "variable BENCH_KEY_REGISTRY_FILE:"),
        ({**GOOD, "BENCH_KEY_REGISTRY_FILE": "x", "BENCH_PAYLOAD_SIZE": "1KB"}, "BENCH_PAYLOAD_SIZE is '1KB'"),
        ({**GOOD, "BENCH_KEY_REGISTRY_FILE": "x", "BENCH_PAYLOAD_SIZE": "0"}, "BENCH_PAYLOAD_SIZE is '0'"),
        ({**GOOD, "BENCH_KEY_REGISTRY_FILE": "x", "BENCH_NAMESPACES": " , "}, "names no namespace"),
        ({**GOOD, "BENCH_KEY_REGISTRY_FILE": "x", "BENCH_NAMESPACES": "[]"}, "names no namespace"),
        ({**GOOD, "BENCH_KEY_REGISTRY_FILE": "x", "BENCH_NAMESPACES": '["a", 1]'}, "'1' is not a valid namespace name"),
        ({**GOOD, "BENCH_KEY_REGISTRY_FILE": "x", "BENCH_NAMESPACES": "ok,a b"}, "'a b' is not a valid namespace name"),
        (
            {**GOOD, "BENCH_KEY_REGISTRY_FILE": "x", "BENCH_NAMESPACES": '["a"'},
            "begins like a JSON list but is not a valid one",
        ),
        (
            {**GOOD, "BENCH_KEY_REGISTRY_FILE": "x", "BENCH_NAMESPACES": "[" * 9999},
            "begins like a JSON list but is not a valid one",
        ),
    ],
)
def test_variables_that_are_missing_or_wrong_are_named(variables, said):
    with pytest.raises(UsageError, match=said):
        context_from_variables(variables, "http://h:1", reads=True, writes=True)


@pytest.mark.parametrize("text", ['["bench-small-000", "bench-small-001"]', " bench-small-000,bench-small-001, "])
def test_namespaces_are_a_json_list_as_in_the_original_suite_or_names_with_commas(text):
    shared = context_from_variables({**GOOD, "BENCH_NAMESPACES": text}, "http://h:1", reads=False, writes=True)
    assert [shared.writes.next().namespace for _ in range(3)] == [
        "bench-small-000",
        "bench-small-001",
        "bench-small-000",
    ]


def test_the_cas_are_read_before_the_first_request(tmp_path):
    authority, board = Authority(tmp_path), TargetBoard(Targets(nodes=("https://127.0.0.1:1",)))
    shared = RunContext(replace(plan(), tls=TlsOptions(ca_file=str(authority.file))), board)
    authority.file.unlink()
    assert len(shared.ssl_context().get_ca_certs()) == 1
