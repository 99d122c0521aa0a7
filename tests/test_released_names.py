"""Code that was written against a release's manual still imports and runs."""

import re
import subprocess
import sys
from dataclasses import replace
from importlib import import_module
from pathlib import Path

import pytest

from confman_tui.core import moved
from confman_tui.settings.scenarios import Scenario, Target
from confman_tui.settings.workload import Workload
from confman_tui.wording.base import Advice

STORED = Path(__file__).parent / "data/stored"
NAMED = """
cli:main headless cluster.faults.control:FaultRefusedError cluster.light_transport cluster.polling cluster.watch_mode
cluster.observer.client demo.supervisor load.users:ConfmanUser load.users:WriteUser load.targets load.recorder
session.cpu_monitor settings.fault_kinds:FaultKind settings.fault_kinds:DONE settings.scenarios:CATALOGUE
systems:SYSTEMS systems.consul systems.interface:System systems.interface:Outcome results.graphs.model:Graph
results.graphs.of_series:series_graphs results.tables.model:Table results.reports.building
results.reports.drawing:picture tui.screens.fault tui.screens.sheet:Sheet
"""


@pytest.mark.heavy
def test_all_can_be_imported():
    """In a process of its own, since Locust patches the standard library."""
    released = {f"confman_tui.{name}" for name in NAMED.split()}
    lines = [line for path in STORED.glob("names-[0-9]*.txt") for line in path.read_text().splitlines()]
    for module, *members in map(str.split, lines):
        released |= {module, *(f"{module}:{member}" for member in members)}
    deleted = set((STORED / "names-deleted.txt").read_text().split())
    assert not [name for name in deleted if name.split(":")[0].split(".")[1] in ("cli", "systems")]
    names = sorted(released - deleted, key=lambda name: (".load.users" not in name, name))
    code = "import pkgutil, sys; list(map(pkgutil.resolve_name, sys.argv[1:]))"
    done = subprocess.run([sys.executable, "-c", code, *names], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


def test_every_entry_of_the_table_of_moved_names_is_well_formed():
    _comment, *entries = Path(moved.__file__).with_suffix(".txt").read_text().removesuffix("\n").split("\n\n")
    well_formed = re.compile(r"[\w.]+( -> [\w.]+)?(\n    \w+(\.\w+)? -> [\w.]+)*")
    assert [entry for entry in entries if not well_formed.fullmatch(entry)] == []


def test_old_and_new_names_give_one_module():
    from confman_tui.cluster.faults import control as old

    from confman_tui.faults import control

    assert old is control is import_module("confman_tui.cluster.faults.control")
    assert control.__spec__.name == "confman_tui.faults.control"
    with pytest.raises(ModuleNotFoundError):
        import_module("confman_tui.cluster.faults.never_existed")


def test_a_released_method_name_finds_the_method_of_a_subclass():
    class Shouted(Advice):
        def for_cause(self, when, text):
            return Advice(self.label, text.upper(), when)

    assert Shouted("label", "wait").unless("no leader", "look") == Advice("label", "LOOK", "no leader")


def test_the_recipe_for_a_scenario_of_0_2_0():
    scenario = Scenario("7", "mixed-50u", 50, 30.0, Target.ANY, 0.5, (0.01, 0.05), in_suite=False)
    assert scenario.workload == Workload.put_get(0.5, (0.01, 0.05))
    changed = replace(scenario, write_share=1.0, users=5)
    assert (changed.write_share, changed.wait_s, changed.users) == (1.0, (0.01, 0.05), 5)
