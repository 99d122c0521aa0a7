"""A run's parameter is declared once; saving, comparing and the dashboard's form follow from that."""

import msgspec
import pytest

from confman_tui.results.comparison.comparability import differing_properties
from confman_tui.results.manifest import Manifest
from confman_tui.results.run_kind import RunKind
from confman_tui.session.cluster_access.identify import nodes_of
from confman_tui.settings import from_fields, resolve
from confman_tui.settings.options.run_parameters import EDITABLE_PARAMETERS, SAVED_PARAMETERS, NextRuns, UsedParameters
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.settings.scenarios import ReadRouting, Routing
from confman_tui.storage.files.scenario_json import scenario_document
from tests.support.result_samples import printed_result, result


def test_a_run_without_settings_has_the_flags_defaults():
    assert resolve("bench", {}, {}).settings.next_runs() == NextRuns().next_runs()


@pytest.mark.parametrize("field", [field for field, saved in SAVED_PARAMETERS.items() if saved.label])
def test_runs_that_differ_in_a_saved_parameter_are_told_apart(field):
    run = Manifest(id="a", kind=RunKind.SCENARIO, started=0.0)
    old, new = (msgspec.structs.replace(run, **{field: value}) for value in (1, 2))
    assert [name for _, name, *_ in differing_properties([old], [new])] == [SAVED_PARAMETERS[field].label]


def test_a_results_parameters_are_saved_ones_and_survive_its_json():
    used = UsedParameters(
        rate=12.5, payload_kind=PayloadKind.JSON, warmup_s=3.0, reads=ReadRouting.LEADER, routing=Routing.PINNED
    ).used_parameters()
    assert used.keys() <= SAVED_PARAMETERS.keys()
    document = scenario_document(result(**used))
    assert {name: document[name] for name in used} == printed_result(document).used_parameters() == used


@pytest.mark.parametrize(
    ("flags", "environment", "sizes"),
    [({}, {}, {1000}), ({"payload": "1KB"}, {}, {1024}), ({}, {"CONFMAN_BENCH_PAYLOAD": "1024"}, {1024})],
)
def test_a_given_payload_replaces_the_sizes_of_a_preset_even_if_it_is_the_default(flags, environment, sizes):
    settings = resolve("bench", flags, environment).settings
    assert set(settings.scenario("ycsb-a").workload.size_weights(settings.payload_bytes)) == sizes


@pytest.mark.parametrize(
    "flags",
    [
        {},
        {"payload": "1KB", "users": "1,10"},
        {"rate": "12.5", "routing": "pinned"},
        {"label": "a, b", "request-timeout": "250ms", "reads": "followers"},
    ],
)
def test_submitting_the_form_unchanged_changes_nothing(flags):
    settings = resolve("bench", flags, {}).settings
    typed = from_fields({one.name: settings.form_text(one) for one in EDITABLE_PARAMETERS})
    assert typed.edited_values() == settings.edited_values()


def test_a_given_host_is_used_on_any_system_even_if_it_is_the_default():
    def first_node(**flags):
        return nodes_of(resolve("status", {"system": "etcd", **flags}, {}).settings)[0]

    assert first_node() == "http://127.0.0.1:2379"
    assert first_node(host="http://127.0.0.1:6100") == "http://127.0.0.1:6100"
