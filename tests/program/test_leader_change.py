"""The real dashboard through a leader change. It takes seconds, but is not `heavy`: the README's suite needs one."""

from tests.support.running_timeline import seconds_of
from tests.support.terminal import SCREEN_DEMO, TerminalProgram
from tests.support.waiting import wait_for


def test_the_leader_dies_while_users_write(tmp_path):
    """The writers move by themselves, the run ends with its figures, and nothing that was acknowledged is lost."""
    screen = TerminalProgram([*SCREEN_DEMO, "--duration", "90"], tmp_path)
    try:
        screen.wait_idle()
        screen.press("2")

        def whole_seconds():
            """Those in which users wrote and none failed."""
            seconds = seconds_of(tmp_path / "results", "small-write-10u")
            rows = [row for row in seconds if row["term"] and row["ok"] != "0"]
            return [row for row in rows if not any(int(row[name]) for name in row if name.startswith("failed_"))]

        wait_for(lambda: len(whole_seconds()) >= 2, "two seconds of load")
        before = whole_seconds()[0]["term"]
        screen.press("k")
        wait_for(lambda: sum(row["term"] != before for row in whole_seconds()) >= 2, "the next leader's writes")
        screen.press("s")
        document = screen.summary("write-10u")
        (election,) = (election for election in document["elections"] if election["fault"] == "kill")
        assert election["without_writes_s"] > 0
        assert election["new_leader"] != election["old_leader"]
        assert document["verification"]["lost"] == document["verification"]["phantom"] == 0
        assert document["verification"]["acknowledged"] > 0
        rows = (tmp_path / "results" / "small-write-10u_timeline.csv").read_text().splitlines()
        assert any("kill" in row for row in rows)
        assert screen.leave() == 0
    finally:
        screen.end()
    screen.assert_nothing_left()
