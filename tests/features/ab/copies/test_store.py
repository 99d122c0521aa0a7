"""What is copied of a build, when, and for how long it is kept."""

import json
import stat

import pytest

from confman_tui.features.ab.copies import code
from confman_tui.features.ab.copies.build_copy import copy_build
from confman_tui.features.ab.copies.code import NotCopiedError
from confman_tui.features.ab.copies.store import key_of
from confman_tui.session.saving.cluster_build import cluster_build
from tests.support.dotnet_project import copy_of
from tests.support.waiting import wait_for


def files_in(folder):
    return {str(path.relative_to(folder)) for path in folder.rglob("*") if path.is_file()}


def test_a_copy_has_the_code_and_the_settings_but_no_data_or_logs_and_is_private(project, copies):
    loaded = {"runtimes/osx/native/libdb.dylib", "de/DotNext.resources.dll", "Confman.Api.pdb", "libraft.so.1"}
    others = ("data-6100/raft-log/0", "data-6100/confman.db", "node1.log", "nohup.out", "appsettings.node1.json")
    for name in (*loaded, *others, "publish/Confman.Api.dll"):
        project.write(f"bin/{name}", "{}")
    project.write("appsettings.json", {"Audit": {"Enabled": True}, "ApiKeys": [{"Key": "k3y", "Limit": 5}]})
    copy = copy_of(project.start(ReadBarrier__FailureMode="reject", Raft__BatchMaxSize="20"), copies)

    program = {"Confman.Api.dll", "DotNext.dll", "Confman.Api.deps.json", "Confman.Api.runtimeconfig.json"}
    assert files_in(copy.folder) == {*loaded, *program, "appsettings.json"}
    assert copy.values == {"Audit:Enabled": "true", "Raft:BatchMaxSize": "20"}
    in_file = json.loads((copy.folder / "appsettings.json").read_text())
    assert in_file == {"ApiKeys:0:Key": "k3y", "ApiKeys:0:Limit": "5", "ReadBarrier:FailureMode": "reject"}
    assert stat.S_IMODE(copy.folder.parent.stat().st_mode) == 0o700
    copies.close()
    assert not copy.folder.parent.exists()


@pytest.mark.heavy
def test_the_three_builds_that_were_measured_last_are_kept(project, copies):
    nodes = [project.start(Raft__SnapshotInterval=str(number)) for number in range(4)]
    first, second, third, again, fourth = [copy_of(nodes[number], copies) for number in (0, 1, 2, 0, 3)]
    assert again is first
    kept = {first.folder, third.folder, fourth.folder}
    wait_for(lambda: set(first.folder.parent.glob("build-*")) == kept, "the removal")
    assert copies.use(key_of(cluster_build([nodes[1].build()]))) is None
    assert not second.folder.exists()


def remove_library(project):
    (project.folder / "bin/DotNext.dll").unlink()


def rebuild(project):
    project.write("bin/DotNext.dll", "second")


def replace_native_library(project):
    project.write("bin/runtimes/linux/native/libdb.so", "second")


def edit_settings(project):
    project.write("appsettings.json", {"Mode": "reject"})


@pytest.mark.parametrize("change", [remove_library, rebuild, replace_native_library, edit_settings])
def test_files_that_are_no_longer_what_the_nodes_loaded_are_not_copied(project, tmp_path, change):
    node = project.start()
    build = node.build()
    change(project)
    with pytest.raises(NotCopiedError, match="have loaded"):
        copy_build([build], [node.url], tmp_path / "copy", lambda: None)


def test_a_rebuild_during_the_copy_is_noticed(project, tmp_path):
    project.write("bin/runtimes/linux/native/libdb.so", "first")
    node = project.start()

    def before_step():
        if (tmp_path / "copy/runtimes").exists():
            replace_native_library(project)

    with pytest.raises(NotCopiedError, match="have loaded"):
        copy_build([node.build()], [node.url], tmp_path / "copy", before_step)


def test_a_build_of_over_300_mb_is_not_copied(project, tmp_path):
    with project.write("bin/libhuge.so", "").open("wb") as sparse:
        sparse.truncate(code.MAX_BUILD_BYTES)
    node = project.start()
    with pytest.raises(NotCopiedError, match="too large"):
        copy_build([node.build()], [node.url], tmp_path / "copy", lambda: None)
    assert not (tmp_path / "copy").exists()


def test_a_failed_copy_leaves_nothing_and_the_next_one_is_made(project, copies):
    node = project.start()
    outdated = node.build()
    rebuild(project)
    copies.keep([outdated], [node.url])
    copy = copy_of(project.start(), copies)
    assert list(copy.folder.parent.glob("build-*")) == [copy.folder]
    assert copies.use(key_of(cluster_build([outdated]))) is None


def test_a_copy_that_is_never_allowed_is_not_made_and_does_not_hold_up_the_end(project, copies):
    node = project.start()
    copies.allow_copying(False)
    copies.keep([node.build()], [node.url])
    copies.close()
    assert copies.use(key_of(cluster_build([node.build()]))) is None
