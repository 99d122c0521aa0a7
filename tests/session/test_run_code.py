"""Which processes' builds count for a run, and how late ones get into its manifest."""

import os
import shutil

import msgspec
import pytest

from confman_tui.core.machine.processes import identity_of
from confman_tui.observer.reader_messages import NodeBuild, ProcessSettings
from confman_tui.results.manifest import Manifest
from confman_tui.results.run_kind import RunKind
from confman_tui.session.saving.run_code import CodeRecorder, RunBuilds
from confman_tui.storage.runs.manifest_file import read_manifest
from confman_tui.storage.runs.run_folder import RunFolder

STARTED = 100.0


def build(content_hash, started=50.0, *, runs=True):
    identity = identity_of(os.getpid()) if runs else "ended"
    return NodeBuild(
        pid=os.getpid(), identity=identity, started=started, hash=content_hash, is_complete=True, is_outdated=False
    )


def test_each_node_must_be_known():
    builds = RunBuilds(STARTED, ["a", "b"], {})
    assert builds.update({"a": build("old")}, None) is None
    assert builds.update({"a": build("old"), "b": build("new")}, None).hashes == ("new", "old")


def test_a_process_that_ended_before_the_run_does_not_count():
    latest = {"a": build("old", runs=False)}
    builds = RunBuilds(STARTED, ["a"], latest)
    assert builds.update(latest, None) is None
    assert builds.update({"a": build("new", 90.0)}, None).hashes == ("new",)


@pytest.mark.parametrize(("restarted", "hashes"), [(105.0, ("new", "old")), (115.0, ("old",))])
def test_a_restart_counts_only_during_the_run(restarted, hashes):
    builds = RunBuilds(STARTED, ["a"], {})
    builds.update({"a": build("old")}, None)
    assert builds.update({"a": build("new", restarted)}, 110.0).hashes == hashes


def test_a_later_process_does_not_tell_what_the_run_began_with():
    assert RunBuilds(STARTED, ["a"], {}).update({"a": build("new", 105.0)}, None) is None


async def test_a_build_is_written_at_the_end_of_its_run_or_later_but_brings_no_removed_run_back(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    recorder = CodeRecorder(pytest.fail)
    latest = {}
    running, ended, removed = folders = [
        RunFolder(tmp_path, Manifest(id=name, kind=RunKind.SCENARIO, started=STARTED)) for name in "abc"
    ]
    for folder in folders:
        recorder.add_run(folder, tmp_path, ["a"], latest)
    for folder in (ended, removed):
        folder.update(complete=True, ended=110.0)
    shutil.rmtree(removed.path)
    latest["a"] = build("old")
    recorder.add_new_builds()
    recorder.close()
    assert read_manifest(ended.path).build.hashes == ("old",)
    assert removed.removed
    assert read_manifest(running.path).build is None
    running.update(complete=True)
    assert read_manifest(running.path).build.hashes == ("old",)


def with_settings(values, settings_hash="s", runtime_hash="r", changed_at=None):
    settings = ProcessSettings(tuple(values.items()), settings_hash)
    fields = {"settings": settings, "runtime_hash": runtime_hash, "settings_changed_at": changed_at}
    return msgspec.structs.replace(build("old"), **fields)


def test_a_setting_in_which_the_nodes_differ_has_no_value():
    first = with_settings({"Audit.Enabled": True, "Batch": 1, "coldStart": True})
    second = with_settings({"audit.enabled": True, "Batch": True}, "other")
    found = RunBuilds(STARTED, "ab", {}).update({"a": first, "b": second}, None)
    assert {name.lower(): value for name, value in found.settings.values.items()} == {
        "audit.enabled": True,
        "batch": None,
        "coldstart": None,
    }
    assert found.settings.hash not in ("", "s", "other")
    assert found.runtime_hash == "r"


def test_the_settings_are_unknown_if_those_of_one_node_are():
    found = RunBuilds(STARTED, "ab", {}).update({"a": with_settings({}), "b": build("old")}, None)
    assert (found.hashes, found.runtime_hash, found.settings) == (("old",), "", None)


@pytest.mark.parametrize(("ended", "are_known"), [(110.0, True), (130.0, False), (None, False)])
def test_a_changed_settings_file_counts_only_for_the_runs_that_had_not_ended(ended, are_known):
    builds = RunBuilds(STARTED, ["a"], {})
    builds.update({"a": with_settings({})}, None)
    assert (builds.update({"a": with_settings({}, changed_at=120.0)}, ended).settings is not None) is are_known
