"""A file at the top of the output folder is replaced only if it is our own unchanged copy."""

import pytest

from confman_tui.storage.files.published import DIGESTS_NAME, publishing


def publish(path, text):
    """Return the sentences about files that were kept."""
    said = []
    with publishing(path.parent, [path], said.append):
        path.write_text(text)
    return said


def files_in(folder):
    return {path.name: path.read_text() for path in folder.glob("*.csv")}


def test_our_own_copy_is_replaced_silently(tmp_path):
    assert publish(tmp_path / "a.csv", "first") == publish(tmp_path / "a.csv", "second") == []
    assert files_in(tmp_path) == {"a.csv": "second"}


def test_a_foreign_file_and_an_edited_one_are_renamed_and_never_over_another(tmp_path):
    path = tmp_path / "a.csv"
    path.write_text("theirs")
    (tmp_path / "a.kept-1.csv").write_text("earlier")
    assert len(publish(path, "first")) == 1
    path.write_text("notes")
    assert len(publish(path, "second")) == 1
    assert files_in(tmp_path) == {
        "a.csv": "second",
        "a.kept-1.csv": "earlier",
        "a.kept-2.csv": "theirs",
        "a.kept-3.csv": "notes",
    }


@pytest.mark.parametrize(("saved", "is_kept"), [("first", False), ("other", True)])
def test_without_the_digests_a_saved_run_vouches_for_a_file(tmp_path, saved, is_kept):
    publish(tmp_path / "a.csv", "first")
    (tmp_path / DIGESTS_NAME).write_text("{damaged")
    (tmp_path / "runs" / "one").mkdir(parents=True)
    (tmp_path / "runs" / "one" / "a.csv").write_text(saved)
    assert bool(publish(tmp_path / "a.csv", "second")) is is_kept
