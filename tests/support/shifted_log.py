"""Prints a log from its first line on and as it grows, as if its machine's clock were off by some seconds.

Usage: python shifted_log.py FILE SECONDS. It ends when its output is closed, and creates FILE.followed once it has
printed the old lines."""

import re
import select
import sys
from datetime import datetime, timedelta
from pathlib import Path

_TIME = re.compile(r"(\d{4})([-/])(\d\d)[-/](\d\d)([T ])(\d\d:\d\d:\d\d)")


def shifted(line, seconds):
    def moved(found):
        year, dash, month, day, joint, time_of_day = found.groups()
        moment = datetime.fromisoformat(f"{year}-{month}-{day}T{time_of_day}") + timedelta(seconds=seconds)
        return moment.strftime(f"%Y{dash}%m{dash}%d{joint}%H:%M:%S")

    return _TIME.sub(moved, line)


def main(path, seconds):
    closed = select.poll()
    closed.register(sys.stdout, select.POLLERR)
    unfinished = ""
    with path.open(errors="replace") as log:
        while not closed.poll(10):
            *lines, unfinished = (unfinished + log.read()).split("\n")
            sys.stdout.writelines(f"{shifted(line, seconds)}\n" for line in lines)
            sys.stdout.flush()
            Path(f"{path}.followed").touch()


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]))
