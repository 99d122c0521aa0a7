"""The experiment on two copies."""

from confman_tui.cli import make_local_cluster
from confman_tui.features.ab.copies.sides import CopiedSides, copies_of
from confman_tui.features.ab.model import Difference, SideDifferenceKind
from confman_tui.results.comparison.model import RunComparison, Side
from confman_tui.results.manifest import Manifest
from confman_tui.results.run_kind import RunKind
from confman_tui.session.saving.cluster_build import cluster_build
from tests.support.dotnet_project import copy_of, settings_that_name
from tests.support.server_ports import server_port
from tests.support.waiting import DEADLINE_S

KEY = "confman_dev_abc123"


def comparison(old, new):
    def side(nodes):
        builds = [node and cluster_build([node.build()]) for node in nodes]
        runs = tuple(Manifest(id="run", kind=RunKind.SCENARIO, started=0.0, build=build) for build in builds)
        return Side(("run",), "", len(runs), 0.0, None, manifests=runs)

    return RunComparison("write-1u", side(old), side(new), ())


def test_one_build_with_changed_settings_is_two_sides(project, copies, tmp_path):
    project.write("appsettings.json", {"Audit": {"Enabled": True}, "Raft": {"SnapshotInterval": 300}})
    nodes = project.start(), project.start(Audit__Enabled="false")
    flags = {"output-dir": str(tmp_path), "nodes": nodes[0].url, "users": "50"}
    sides = CopiedSides(*(copy_of(node, copies) for node in nodes), flags, "key-of-the-user")
    plan = sides.plan({"scenario": "", "pairs": " "})

    variable = Difference(SideDifferenceKind.VARIABLE, "Audit__Enabled", "true", "false", "Audit__Enabled")
    assert plan.experiment.differences == (variable,)
    assert [load.name for load in plan.experiment.loads] == ["write-stress-10u", "read-10u"]
    assert plan.experiment.a == f"old build {nodes[0].build().hash[:6]}"
    settings = plan.sides["B"].settings
    assert settings.launch_spec.variables == {"Audit__Enabled": "false", "Raft__SnapshotInterval": "300"}
    assert (settings.demo_nodes, settings.api_key, settings.output_dir) == (1, "key-of-the-user", tmp_path)
    assert sides.estimated_s({}) == 2 * 8 * plan.estimated_sample_s


def test_only_two_sides_that_each_have_one_copied_build_are_offered(project, copies):
    old, new, not_copied = (project.start(Raft__BatchMaxSize=str(number)) for number in range(3))
    both = copy_of(old, copies), copy_of(new, copies)
    assert copies_of([comparison([old, old], [new])], copies) == both
    for old_side in ([new], [not_copied], [None], [old, new], [old, None]):
        assert copies_of([comparison(old_side, [new])], copies) is None


def test_the_launched_nodes_get_nothing_that_leads_to_the_users(project, copies, monkeypatch):
    port = server_port()
    planted = settings_that_name(port, project.folder)
    for name in ("appsettings.json", "appsettings.node1.json", "bin/appsettings.node1.json"):
        project.write(name, {**planted, "Audit": {"Enabled": True}})
    url = f"http://127.0.0.1:{port}"
    variables = {"DOTNET_ENVIRONMENT": "node1", "members__5": url, "Blobs__Folder": str(project.folder / "blobs")}
    copy = copy_of(project.start(port=port, **variables), copies)
    for name, value in (project.variables | variables).items():  # the dashboard was started in the same shell
        monkeypatch.setenv(name, value)

    plan = CopiedSides(copy, copy, {}, KEY).plan({})
    with make_local_cluster(plan.sides["A"].settings) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        (own_url,) = cluster.urls
    (settings,) = project.launched_settings()
    assert settings.pop("blobstore:clustertoken") != planted["BlobStore"]["ClusterToken"]
    assert settings == {
        "code": "first",
        "audit:enabled": "true",
        "members:0": f"{own_url}/",
        "publicendpoint": f"{own_url}/",
        "urls": own_url,
        "contentroot": str(copy.folder),
    }
