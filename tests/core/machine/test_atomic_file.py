"""What `atomic_write` does about links and permissions. `test_output_folder.py` has failures and kills."""

import os

import pytest

from confman_tui.core.machine.atomic_file import atomic_write


@pytest.mark.parametrize("link_name", ["file", "file.new"])
def test_no_link_is_followed(tmp_path, link_name):
    precious, path = tmp_path / "precious", tmp_path / "file"
    precious.write_text("mine")
    (tmp_path / link_name).symlink_to(precious)
    with atomic_write(path, partial=tmp_path / "file.new") as file:
        file.write(b"new")
    assert {each.name: each.read_text() for each in tmp_path.iterdir()} == {"precious": "mine", "file": "new"}


@pytest.mark.parametrize("is_new", [True, False])
def test_a_private_file_is_private_before_it_has_content(tmp_path, is_new):
    path = tmp_path / "file"
    if not is_new:
        path.touch(0o600)
    with atomic_write(path, mode=0o600 if is_new else 0o666) as file:
        assert os.fstat(file.fileno()).st_mode & 0o777 == 0o600
    assert path.stat().st_mode & 0o777 == 0o600
