"""The notes on the nodes' processes in the state folder."""

import os

from confman_tui.session.cluster_access.warmth_notes import MAX_FILE_BYTES, MAX_FILES, WarmthNote, WarmthNotes


def test_the_notes_of_two_programs_add_up_for_each_process(tmp_path):
    first = WarmthNotes(tmp_path / "new")
    second = WarmthNotes(tmp_path / "new")
    first.add_uncounted(["a", "b"], 100)
    second.add_uncounted(["a"], 5)
    second.add_warm(["b"])
    assert [first.read(name) for name in "abc"] == [WarmthNote(False, 105), WarmthNote(True, 100), WarmthNote()]


def test_damaged_lines_are_ignored_and_spoil_no_later_one(tmp_path):
    (tmp_path / "a").write_bytes(b"\xff\0\nuncounted -5\nuncounted " + b"9" * 5000 + b"\nuncounted 7\nwar")
    notes = WarmthNotes(tmp_path)
    notes.add_uncounted(["a"], 3)
    assert notes.read("a") == WarmthNote(False, 10)


def test_without_a_folder_nothing_is_known(tmp_path):
    (tmp_path / "file").touch()
    notes = WarmthNotes(tmp_path / "file" / "notes")
    notes.add_warm(["a"])
    assert notes.read("a") == WarmthNote()


def test_the_oldest_files_go_and_a_full_one_does_not_grow(tmp_path):
    for number in range(MAX_FILES):
        path = tmp_path / str(number)
        path.write_bytes(b"\n" * MAX_FILE_BYTES)
        os.utime(path, (number, number))
    WarmthNotes(tmp_path).add_warm(["new", "1"])
    assert {path.name for path in tmp_path.iterdir()} == {"new", *map(str, range(1, MAX_FILES))}
    assert (tmp_path / "1").stat().st_size == MAX_FILE_BYTES
