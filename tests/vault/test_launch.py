"""Real Vault servers, started by the manual's launch file."""

import shutil

import pytest

from tests.support.launches import MANUAL_FILES, check_manual_file_survives_a_kill, run_manual_file, statuses_of
from tests.support.needed_programs import missing

pytestmark = pytest.mark.vault
UNSEAL_URL = "{url}/v1/sys/unseal"


@pytest.mark.alone
@pytest.mark.slow  # two failovers, and the wait for a recovery that never comes
def test_two_isolations_of_the_leader_leave_two_active_servers(tmp_path):
    """Vault 2.0.1 does that to a server that got its key twice while it joined. Here that is not left to chance."""
    if shutil.which("vault") is None:
        missing("no vault on the PATH")
    (tmp_path / "twice.toml").write_text(MANUAL_FILES["vault.toml"].replace(UNSEAL_URL, f"{UNSEAL_URL} {UNSEAL_URL}"))
    line = "drill --fault isolate --rounds 2 --wait 8s --verify off --late 0"
    code, drill = run_manual_file(tmp_path, "twice.toml", line)
    assert (code, statuses_of(drill)["faults"]) == (4, "failed")
    assert any("two leaders in one cluster" in finding["summary"] for finding in drill["findings"])


def test_a_restarted_server_is_unsealed(tmp_path):
    check_manual_file_survives_a_kill(tmp_path, "vault.toml", "vault")
