"""The commit that a folder is at, against git itself where it is there, and from repositories of all forms."""

import shutil
import subprocess
from pathlib import Path

import pytest

from confman_tui.storage.runs.process_info import commit_of

COMMIT, OTHER = "a" * 40, "b" * 64


def _repository(folder, head, **files):
    git = folder / ".git"
    for name, text in {"HEAD": head, **files}.items():
        path = git / name.replace("__", "-")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return folder


def _loose(folder, ref, text):
    path = folder / ".git" / ref
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.mark.skipif(shutil.which("git") is None, reason="git is not installed")
def test_as_git_says_it(tmp_path):
    def git(*words, where=tmp_path):
        line = ["git", "-c", "user.name=a", "-c", "user.email=a@b", *words]
        return subprocess.run(line, cwd=where, capture_output=True, text=True, check=True).stdout.strip()

    git("init", "-q", "-b", "main")
    assert commit_of(tmp_path) == ("", "main")
    git("commit", "-q", "--allow-empty", "-m", "one")
    below = tmp_path / "a" / "b"
    below.mkdir(parents=True)
    first = git("rev-parse", "HEAD")
    assert commit_of(below) == (first, "main")
    git("pack-refs", "--all")
    assert commit_of(below) == (first, "main")
    git("worktree", "add", "-q", "-b", "side/way", "tree")
    git("commit", "-q", "--allow-empty", "-m", "two", where=tmp_path / "tree")
    assert commit_of(tmp_path / "tree") == (git("rev-parse", "side/way"), "side/way")
    git("checkout", "-q", "--detach", "side/way~")
    assert commit_of(tmp_path) == (first, "")


def test_a_folder_without_a_repository(tmp_path):
    (tmp_path / ".git").mkdir()
    assert commit_of(tmp_path) == commit_of(Path("/")) or commit_of(tmp_path) == ("", "")


def test_a_long_id(tmp_path):
    folder = _repository(tmp_path, "ref: refs/heads/main\n")
    _loose(folder, "refs/heads/main", OTHER + "\n")
    assert commit_of(folder) == (OTHER, "main")


@pytest.mark.parametrize(
    "head",
    [
        "",
        "rubbish",
        "ref: refs/../../../etc/passwd",
        "ref: /etc/passwd",
        "\x00" * 50,
        "ref: refs/heads/" + "x" * 5000,
        COMMIT[:-1],
    ],
)
def test_a_head_that_says_nothing(tmp_path, head):
    assert commit_of(_repository(tmp_path, head))[0] == ""


def test_heads_in_a_circle(tmp_path):
    folder = _repository(tmp_path, "ref: refs/heads/a")
    _loose(folder, "refs/heads/a", "ref: refs/heads/b")
    _loose(folder, "refs/heads/b", "ref: refs/heads/a")
    assert commit_of(folder) == ("", "")


def test_files_that_are_no_text(tmp_path):
    folder = _repository(tmp_path, "ref: refs/heads/a")
    (folder / ".git" / "packed-refs").write_bytes(b"\xff\xfe" * 100)
    assert commit_of(folder) == ("", "")
