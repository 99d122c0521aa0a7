"""A node that only times out is unresponsive, and a machine that its nodes fill is full."""

from dataclasses import replace

import pytest

from confman_tui.core.errors import Bottleneck
from confman_tui.elections.diagnosis.causes import DiagnosedCause, ElectionDiagnosis
from confman_tui.elections.election import ElectionCause
from confman_tui.measurement.generator_use import GeneratorUse, MeanAndMax
from confman_tui.measurement.saturation import GeneratorBound
from confman_tui.presentation.building.run_pages import scenarios_page
from confman_tui.results.timeline.incident_text import election_cause_text, outage_text
from tests.support import result_samples
from tests.support.result_samples import outages_from_elections


@pytest.mark.parametrize(
    ("cause", "label"),
    [("leader_silent", "node unresponsive"), ("leader_ended", "node gone"), ("", "leader lost: why")],
)
def test_a_leader_is_gone_only_if_it_was_seen_down(cause, label):
    diagnosis = ElectionDiagnosis((DiagnosedCause(cause),)) if cause else None
    election = result_samples.election(fault=None, cause=ElectionCause.NODE_GONE, evidence="why", diagnosis=diagnosis)
    assert election_cause_text(election) == label
    (outage,) = outages_from_elections([election])
    assert outage.cause == "node gone: why"
    assert "gone" not in outage_text(outage)


def page_with(busy=0.99, nodes=1.6, program=0.3, others=0.1, bound=None):
    gauges = {"machine_cpu": MeanAndMax(busy, 1.0), "program_cpu": MeanAndMax(program, 2.0)}
    use = GeneratorUse(gauges, {}, {"http://a:1": MeanAndMax(nodes, 2.0)}, others)
    return scenarios_page([replace(result_samples.run(100.0), generator=use, generator_bound=bound)])


def test_a_full_machine_is_a_note_that_names_its_users():
    page = page_with()
    (note,) = (note for note in page.notes if note.kind == "the nodes fill this machine")
    assert "the nodes used 1.6 of 2 cores, this program 0.3, other programs 0.1" in note.cause
    assert not page.warnings


@pytest.mark.parametrize("use", [{"busy": 0.7}, {"nodes": 0.8, "program": 1.1}, {"others": 6.0}, {"others": None}])
def test_the_nodes_are_not_blamed_without_evidence(use):
    assert "the nodes fill this machine" not in [note.kind for note in page_with(**use).notes]


def test_other_programs_on_a_full_machine_are_a_note():
    page = page_with(nodes=0.3, others=1.4)
    (note,) = (note for note in page.notes if note.kind == "this machine is busy")
    assert note.cause.endswith("other programs used 1.4 of 2 cores, the nodes 0.3, this program 0.3")
    assert (note.in_short().text, note.advice) == ("this machine is busy", "try an idle machine")
    assert not page.warnings


def test_a_warning_on_a_full_machine_replaces_the_note():
    page = page_with(bound=GeneratorBound(4, "lag", "other machines for the nodes", bottleneck=Bottleneck.NODES))
    (warning,) = page.warnings
    assert warning.cause == "the nodes fill this machine for 4 s: lag"
    assert warning.kind not in [note.kind for note in page.notes]
    assert "for the nodes" in warning.advice
