"""Real git repositories."""

import subprocess

from tests.support.needed_programs import need


def git(folder, *words):
    need("git")
    line = ["git", "-c", "user.name=a", "-c", "user.email=a@b", "-c", "commit.gpgsign=false", *words]
    return subprocess.run(line, cwd=folder, check=True, capture_output=True, text=True).stdout.strip()


def commit_all(folder):
    """Commit what is in the folder, in a new repository if it has none, and return the commit's ID."""
    git(folder, "init", "-q", "-b", "main")
    git(folder, "add", ".")
    git(folder, "commit", "-q", "--allow-empty", "-m", "a change")
    return git(folder, "rev-parse", "HEAD")
