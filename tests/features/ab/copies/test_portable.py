"""Which settings of the user's nodes a launched cluster gets."""

import pytest

from confman_tui.features.ab.copies.portable import portable_settings
from confman_tui.observer.builds.dotnet_config import ConfigEntry, ProcessConfig


def config(texts):
    return {name.lower(): ConfigEntry(name, text) for name, text in texts.items()}


def kept(*of_nodes, base=None):
    configs = [ProcessConfig(config(texts), config(base or {}), (), ()) for texts in of_nodes]
    return dict(portable_settings(configs, {6100, 6200}).kept.values())


@pytest.mark.parametrize(
    "setting",
    [
        *("members:3=node", "Kestrel:Endpoints:Http:Protocols=Http1", "urls=x", "BlobStore:ClusterToken=abc"),
        *("Metrics:Port=9464", "HTTP_PORTS=8080;8081", "raftPort=7000", "Ports:0=7000", "Raft:Leader=6200"),
        *("Peers:0=alpha", "Cache:HostName=alpha", "Sink=https://alpha/", "Cache=alpha:6379,ssl=false", "Bind=:80"),
        *("Join=localhost", "Join=10.0.0.1", "Join=[::1]", "Bind=*:80", "Db=Server=alpha;Database=app"),
        *("Data=/var/confman", "Data=~/confman", "Data=../confman", "Data=a/../../b", "Db=Filename=/var/confman.db"),
    ],
)
def test_what_may_name_a_place_is_left_out(setting):
    name, _, text = setting.partition("=")
    assert kept({name: text}) == {}


@pytest.mark.parametrize(
    "setting",
    [
        *("Transport:Buffer=4096", "Report:Interval=60", "Port:Enabled=true", "Peers:Max=5", "Timeout=00:00:30"),
        *("ReadBarrier:FailureMode=stale", "Log:Path=logs/node.log", "Template=[{Timestamp:HH:mm:ss} {Level:u3}]"),
        *("Auth:ApiKeys:0:Key=confman_dev_abc123", "Kestrel:Limits:MaxConcurrentConnections=100"),
    ],
)
def test_other_settings_are_kept(setting):
    name, _, text = setting.partition("=")
    assert kept({name: text}) == {name: text}


def test_a_setting_in_which_the_nodes_differ_is_that_of_the_base_file():
    first = {"Interval": "5", "Batch": "10", "coldStart": "true"}
    assert kept(first, {"Interval": "5", "Batch": "20"}, base={"Interval": "1", "Batch": "50"}) == {
        "Interval": "5",
        "Batch": "50",
    }
