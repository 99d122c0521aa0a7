"""What git says of the working directory."""

import os
import threading
from pathlib import Path

import pytest

from confman_tui.storage.runs.git import Git, is_in_repository
from tests.support.repositories import commit_all, git


@pytest.fixture
def root(tmp_path, monkeypatch):
    folder = tmp_path.resolve() / "a repository"
    for name in ("src/Program.cs", "src/out[1]/summary.json", "runs/one/run.json"):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text("first")
    commit_all(folder)
    monkeypatch.chdir(folder / "src")
    return folder


def test_the_commit_and_the_branch(root):
    commit = git(root, "rev-parse", "HEAD")
    assert is_in_repository()
    assert Git().checkout() == (root, commit, "main")
    git(root, "checkout", "-q", "--detach")
    assert Git().checkout() == (root, commit, "")


def test_there_is_no_commit_in_a_new_repository_or_without_git(root, monkeypatch):
    with monkeypatch.context() as patched:
        patched.setenv("PATH", str(root))
        assert Git().checkout() is None
    git(root / "src", "init", "-q")
    assert Git().checkout() is None


@pytest.mark.parametrize(
    ("written", "output_dir", "is_edited"),
    [
        ("src/Program.cs", "out[1]", True),
        ("runs/one/run.json", "out[1]", True),
        ("src/Program.cs", ".", True),
        ("src/Program.cs", "..", True),
        ("src/Program.cs", "../../elsewhere", True),
        ("src/out[1]/summary.json", "out[1]", False),
        ("runs/one/run.json", "..", False),
        ("src/node.log", "out[1]", False),
    ],
)
def test_only_a_tracked_file_outside_our_results_is_an_edit(root, written, output_dir, is_edited):
    (root / written).write_text("second")
    assert Git().is_edited(root, Path(output_dir)) is is_edited


def test_the_index_is_not_written(root):
    os.utime(root / "src/Program.cs", (1, 1))  # a plain `git status` would note the new time there
    index = (root / ".git/index").read_bytes()
    assert Git().is_edited(root, Path("results")) is False
    assert (root / ".git/index").read_bytes() == index


def test_a_git_that_hangs_is_ended(tmp_path, monkeypatch):
    os.mkfifo(started := tmp_path / "started")
    (tmp_path / "git").write_text(f"#!/bin/sh\necho $$ > '{started}'\nexec /bin/sleep 600\n")
    (tmp_path / "git").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    asked = Git()
    answers = []
    thread = threading.Thread(target=lambda: answers.append(asked.checkout()))
    thread.start()
    pid = int(started.read_text())
    asked.cancel()
    thread.join()
    assert answers == [None]
    with pytest.raises(ProcessLookupError):
        os.kill(pid, 0)
