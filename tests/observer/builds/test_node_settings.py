"""Which settings of a .NET node are recorded. The order of the sources was checked with ASP.NET Core 10."""

import hashlib
import time

import pytest

from confman_tui.observer.builds.files import short_hash
from confman_tui.observer.builds.hasher import BuildHasher
from tests.support.dotnet_project import DotnetProject
from tests.support.waiting import wait_for

RUNTIME = {"System.GC.Server": True}


@pytest.fixture
def project(tmp_path):
    with DotnetProject(tmp_path) as made:
        yield made


def values_of(node):
    return dict(node.build().settings.values)


def test_each_source_overrides_the_earlier_ones_in_any_case(project):
    project.write("appsettings.json", {"Raft": dict.fromkeys("ABCDE", 1), "lowerElectionTimeout": 1, "Mode": "stale"})
    project.write("appsettings.node1.json", {"Raft": dict.fromkeys("BCDE", 2)})
    project.write("appsettings.Development.json", {"Raft": {"A": 9}})
    project.write("appsettings.own.json", {"Raft": {"E": 5}})
    variables = {"RAFT__C": "3", "Raft__D": "3", "lowerelectiontimeout": "300", "Audit__Enabled": "True"}
    variables |= {"ASPNETCORE_Raft__A": "0", "DOTNET_Raft__F": "0.5", "SHLVL": "2", "__CF_USER_TEXT_ENCODING": "0"}
    variables |= {"ASPNETCORE_ENVIRONMENT": "node1", "CONFMAN_NODE_ID": "own"}
    node = project.start("--Raft:D", "4", "--Raft:E", "4", **variables)
    raft = {"Raft.A": 1, "Raft.B": 2, "Raft.C": 3, "Raft.D": 4, "Raft.E": 5, "Raft.F": 0.5}
    assert values_of(node) == {**raft, "lowerElectionTimeout": 300, "Audit.Enabled": True, **RUNTIME}
    assert values_of(node)["Audit.Enabled"] is True


@pytest.mark.parametrize(
    ("how", "interval"),
    [
        ({}, 1),
        pytest.param({"as_dotnet_run": True}, 1, marks=pytest.mark.linux),
        ({"ASPNETCORE_CONTENTROOT": "."}, 2),  # it starts at the program's folder
    ],
)
def test_the_files_are_those_of_the_content_root(project, how, interval):
    project.write("appsettings.json", {"Interval": 1})
    project.write("bin/appsettings.json", {"Interval": 2})
    assert values_of(project.start(**how))["Interval"] == interval


@pytest.mark.parametrize(
    ("text", "values"),
    [
        ('\ufeff{ // why\n "Url": "http://a/*", /* "B": 1, */ "List": [7,], }', {"List.0": 7, **RUNTIME}),
        ('{"Huge": 1e999, "Long": 123456789012345678901234567890, "\\ud800": 1, "None": null}', RUNTIME),
        ('{"Cut": ', None),
        ("[1]", None),
    ],
)
def test_comments_are_allowed_and_a_broken_file_leaves_only_the_settings_unknown(project, text, values):
    project.write("appsettings.Production.json", text)
    build = project.start().build()
    assert build.hash
    assert (build.settings and dict(build.settings.values)) == values


def test_secrets_and_the_place_in_the_cluster_are_not_even_hashed_but_other_strings_are(project):
    def settings_with(secret, mode):
        database = f"postgres://app:{secret}@db/app"
        keys = {"ApiKeys": [{"Pin": secret}], "Clients": {f"confman_prod_{secret}": {"Limit": 5}}}
        project.write("appsettings.json", {**keys, "Database": database, "Mode": mode})
        variables = {"BlobStore__ClusterToken": str(secret), "members__0": f"http://127.0.0.1:{secret}"}
        return project.start(**variables).build().settings

    first = settings_with(1111, "stale")
    assert dict(first.values) == RUNTIME
    assert settings_with(2222, "stale").hash == first.hash
    assert settings_with(1111, "reject").hash != first.hash


def test_the_runtime_and_the_settings_have_their_own_hashes(project):
    before = project.start().build()
    project.write("appsettings.json", {"Audit": {"Enabled": False}})
    project.write_runtime_properties({"System.GC.Server": False})
    after = project.start().build()
    assert after.runtime_hash not in ("", before.runtime_hash)
    assert after.settings.hash != before.settings.hash
    assert after.hash == before.hash


def test_the_hash_of_a_build_is_that_which_earlier_versions_have_saved(project):
    files = ("Confman.Api.dll", "DotNext.dll", "Confman.Api.deps.json")
    digests = [hashlib.sha256((project.folder / "bin" / name).read_bytes()).hexdigest() for name in files]
    assert project.start().build().hash == short_hash(sorted(digests))


@pytest.mark.parametrize("name", ["appsettings.json", "bin/Confman.Api.runtimeconfig.json"])
def test_a_file_that_changed_after_the_start_is_unknown(project, name):
    node = project.start()
    project.write(name, {})
    build = node.build()
    assert build.settings is None
    assert bool(build.runtime_hash) == (name == "appsettings.json")
    assert not build.is_outdated


def test_a_change_while_the_node_runs_is_reported_with_its_time(project):
    project.write("appsettings.json", {"Interval": 1})
    node = project.start()
    hasher = BuildHasher(time.time)
    hasher.follow({node.url: node.process.pid}, [node.url])
    assert wait_for(hasher.take, "the build")[node.url].settings_changed_at is None
    changed_at = project.write("appsettings.json", {"Interval": 2}).stat().st_ctime
    again = wait_for(hasher.take, "the change")[node.url]
    assert again.settings_changed_at == pytest.approx(changed_at, abs=1)
    assert dict(again.settings.values)["Interval"] == 1
