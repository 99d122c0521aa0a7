"""The API's typed keywords are the flags, and secrets are of the type that hides them."""

import msgspec
import pytest
from rich.pretty import pretty_repr

from confman_tui.api import keywords
from confman_tui.core.child_process.pipes import MessageDecoder, encode_message
from confman_tui.core.secret import Secret
from confman_tui.settings import resolve
from confman_tui.settings.options import SETTINGS

RUN_NOTHING = {"help", "help_all", "help_keys", "help_thresholds", "version", "print_config", "results_only"}
OWN = {
    "status": keywords.StatusKeywords,
    "bench": keywords.RunKeywords,
    "drill": keywords.DrillKeywords,
    "capacity": keywords.CapacityKeywords,
}


def flags_of(*commands):
    names = (name for one in SETTINGS if one.commands & set(commands) for name in (one.name, one.alias) if name)
    return {name.lstrip("-").replace("-", "_") for name in names} - RUN_NOTHING


def test_each_flag_is_a_keyword_of_the_calls_that_take_it():
    everything = set(keywords.ClusterKeywords.__annotations__)
    assert everything == flags_of(*OWN)
    describing = everything.difference(*(kind.__annotations__ for kind in OWN.values()))
    for command, kind in OWN.items():
        assert set(kind.__annotations__) == flags_of(command) - describing, command
    assert set(keywords.ExperimentKeywords.__annotations__) == flags_of("ab")
    assert {name.removesuffix("_") for name in keywords.HuntKeywords.__annotations__} == flags_of("hunt")


def test_a_secret_shows_in_no_repr_and_reaches_only_other_processes():
    secret = Secret("hunter2" * 20)
    assert "hunter2" not in repr({"key": [secret]}) + pretty_repr(secret, max_string=80)
    assert f"Bearer {secret}".endswith("hunter2")
    (received,) = MessageDecoder(Secret).feed(encode_message(secret))
    assert (type(received), received) == (Secret, secret)
    with pytest.raises(TypeError):
        msgspec.json.encode(secret)


def test_the_settings_credentials_are_secrets():
    given = {"API_KEY": "k", "PASSWORD": "p", "WORKER_TOKEN": "9f86d081884c7d659a2feaa0c55ad015"}
    settings = resolve(
        "bench", {"user": "me"}, {f"CONFMAN_BENCH_{name}": text for name, text in given.items()}
    ).settings
    assert {type(one) for one in (settings.api_key, settings.password, settings.worker_token)} == {Secret}
