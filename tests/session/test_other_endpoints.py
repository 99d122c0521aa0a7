"""Endpoints that are typed into the dashboard are parsed as ``--nodes``, and inherit no permission."""

import pytest

from confman_tui.session.cluster_access.other_endpoints import (
    credential_names,
    endpoints_of,
    permission_flags,
    with_endpoints,
)
from confman_tui.settings import from_fields, resolve
from confman_tui.settings.options import BY_NAME
from confman_tui.settings.repeat_command import repeat_command

OLD = {"nodes": "old:1,old:2,old:3", "host": "old:2"}
COMMANDS = {name: "true {number} {fault}" for name in BY_NAME if name.endswith("-cmd")}
COMMANDS["log-cmd"] = "true {number}"
COMMANDS["partition-cmd"] += " {peer_number}"
PERMISSIONS = {**COMMANDS, "allow-faults": "true", "yes": "true", "faults": "random:1"}


@pytest.mark.parametrize("text", ["a:1", " 'a:1, B:2' ", "https://a,b:2", "[::1]:3/"])
def test_endpoints_mean_what_the_flag_means(text):
    assert endpoints_of(with_endpoints(from_fields(OLD), text)) == endpoints_of(from_fields({"nodes": text}))


@pytest.mark.parametrize(
    "text", ["", "a", "a:1,", "a:1,a:1", "a:1/x", "http://u:hunter,2@a:1", "http://a:1?x=hunter", "a:1#hunter"]
)
def test_bad_endpoints_get_one_sentence_without_secrets(text):
    with pytest.raises(ValueError, match=r"\A.*(address|nodes).*\Z") as raised:
        with_endpoints(from_fields(OLD), text)
    assert "hunter" not in str(raised.value)


def test_no_permission_and_no_old_address_carries_over():
    assert with_endpoints(from_fields(OLD | PERMISSIONS), "new:1") == from_fields({"nodes": "new:1"})


def test_the_same_endpoints_keep_their_permissions():
    settings = from_fields(OLD | PERMISSIONS)
    assert with_endpoints(settings, OLD["nodes"]) == settings
    assert len(permission_flags(settings)) == len(PERMISSIONS)


def test_defaults_are_neither_permissions_nor_credentials():
    assert permission_flags(from_fields(OLD)) == credential_names(from_fields(OLD)) == []


def test_a_context_gives_its_tls_but_not_its_name(tmp_path):
    file = tmp_path / "config.toml"
    file.write_text('[contexts.old]\nnodes = "https://old:1"\n')
    settings = with_endpoints(resolve("bench", {"context": "old"}, {}, file).settings, "new:1")
    assert settings.nodes == "https://new:1"
    assert "old" not in " ".join(repeat_command(settings))
