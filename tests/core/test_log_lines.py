"""The levels of log lines, as loggers write them to a terminal."""

import pytest

from confman_tui.core.text.log_lines import LogLevel, level_of


@pytest.mark.parametrize(
    ("line", "level"),
    [
        ("TRAC[0000] no ERROR", LogLevel.DEBUG),
        ("DEBU[0000] no ERROR", LogLevel.DEBUG),
        ("INFO[0000] error: none", LogLevel.INFO),
        ("WARN[0012] slow", LogLevel.WARNING),
        ("ERRO[0000] no disk", LogLevel.ERROR),
        ("ERROR  [0000] no disk", LogLevel.ERROR),
        ("FATA[2026-01-01T00:00:00Z] no disk", LogLevel.FATAL),
        ("PANI no disk", LogLevel.FATAL),
        ("2026/01/01 00:00:00 ERRO no disk", LogLevel.ERROR),
        ("3:04PM TRC polled", LogLevel.DEBUG),
        ("3:04PM PNC no disk", LogLevel.FATAL),
        ("1.7e+09\terror\tmain.go:1\tno disk", LogLevel.ERROR),
        ("2026-01-01T00:00:00.000Z\tDPANIC\tno disk", LogLevel.ERROR),
        ("2026-01-01T00:00:00.000Z [ERROR] raft: no disk", LogLevel.ERROR),
        ("Jan  2 15:04:05.000 ERR+2 no disk", LogLevel.ERROR),
        ("EROR[01-02|15:04:05] no disk", LogLevel.ERROR),
        ("E0102 15:04:05.000000 1 main.go:1] no disk", LogLevel.ERROR),
        ("2026-01-01 00:00:00.000000 C | etcdmain: no disk", LogLevel.FATAL),
        ("opened 3 files without an error", None),
    ],
)
def test_the_level_of_a_line(line, level):
    assert level_of(line) == level
