"""Where the program keeps things of its own."""

import os
import subprocess
import sys
import tempfile

import pytest

from confman_tui.core import paths
from confman_tui.core.errors import UsageError
from tests.support.needed_programs import need


@pytest.mark.skipif(sys.platform != "linux", reason="XDG's variables count on Linux")
def test_each_kind_of_file_has_the_folder_that_its_variable_names(tmp_path, monkeypatch):
    for kind in ("config", "state", "runtime"):
        variable = "XDG_RUNTIME_DIR" if kind == "runtime" else f"XDG_{kind.upper()}_HOME"
        monkeypatch.setenv(variable, str(tmp_path / kind))
    assert paths.config_file() == tmp_path / "config" / "confman-tui" / "config.toml"
    assert paths.theme_file().parent == tmp_path / "state" / "confman-tui"
    assert paths.runtime_dir() == tmp_path / "runtime" / "confman-tui"
    monkeypatch.delenv("XDG_RUNTIME_DIR")
    assert paths.runtime_dir() == paths.state_dir()


def test_a_folder_is_made_for_this_user_alone_and_kept_when_it_is_there(tmp_path):
    folder = tmp_path / "outer" / "inner"
    assert paths.ensure_folder(folder) == folder
    assert folder.stat().st_mode & 0o777 == 0o700
    (folder / "kept").touch()
    assert (paths.ensure_folder(folder) / "kept").exists()
    with pytest.raises(OSError):
        paths.ensure_folder(folder / "kept")


def test_a_needed_folder_is_found_without_a_home(tmp_path, monkeypatch):
    for name in ("XDG_STATE_HOME", "XDG_RUNTIME_DIR"):
        monkeypatch.delenv(name, raising=False)
    (tmp_path / "file").touch()
    monkeypatch.setenv("HOME", str(tmp_path / "file"))
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    folder = paths.writable_folder_or_fallback(paths.state_dir())
    assert folder == tmp_path / f"confman-tui-{os.getuid()}"
    assert folder.stat().st_mode & 0o777 == 0o700
    folder.chmod(0o777)  # another user might have put something there
    with pytest.raises(UsageError, match="HOME"):
        paths.writable_folder_or_fallback(paths.state_dir())


@pytest.mark.skipif(os.getuid() != 0, reason="only root can give a folder away")
def test_the_runtime_folder_of_another_users_login_is_not_used(tmp_path, monkeypatch):
    os.chown(tmp_path, 54321, 54321)
    monkeypatch.setenv("XDG_RUNTIME_DIR", str(tmp_path))
    assert paths.runtime_dir() == paths.state_dir()


@pytest.mark.parametrize("folder", ["results", "results/runs", "bench/results"])
def test_git_ignores_a_results_folder_that_we_create(tmp_path, folder):
    need("git")
    subprocess.run(["git", "init", "-q", tmp_path], check=True)
    paths.ensure_output_folder(tmp_path / folder)
    (tmp_path / folder / "small-write-1u_stats.csv").touch()
    (tmp_path / "Program.cs").touch()
    assert subprocess.check_output(["git", "status", "--porcelain"], cwd=tmp_path, text=True) == "?? Program.cs\n"


def test_an_existing_results_folder_and_a_new_one_of_another_name_get_no_gitignore(tmp_path):
    (tmp_path / "results").mkdir()
    for folder in ("results", "results/runs", "missing/../results", "baselines"):
        paths.ensure_output_folder(tmp_path / folder)
    assert [path for path in tmp_path.rglob("*") if path.is_file()] == []
