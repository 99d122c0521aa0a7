"""Where the tests spend their CPU time, which is what limits CI: ``python -m tests.support.cpu_times FILE``.

With ``CONFMAN_TESTS_CPU_TIMES=FILE``, pytest adds a line for each test to that file. A process that a test has started
counts once it was waited for, so a shared cluster counts for the last test that uses it.
"""

import os
import resource
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

FILE_VARIABLE = "CONFMAN_TESTS_CPU_TIMES"
_SHOWN_FILES = 10


def cpu_seconds() -> float:
    """Return the CPU time of this process, and of the children that it has waited for."""
    usages = [resource.getrusage(who) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN)]
    return sum(usage.ru_utime + usage.ru_stime for usage in usages)


@contextmanager
def recording_cpu_time(test_id: str) -> Iterator[None]:
    file = os.environ.get(FILE_VARIABLE)
    before = cpu_seconds()
    yield
    if file:
        with Path(file).open("a", encoding="utf-8") as lines:
            lines.write(f"{cpu_seconds() - before:.3f} {test_id}\n")


def summary(recorded: str) -> str:
    """Return the CPU time and the number of tests of the dearest files, of each folder, and of all."""
    seconds: Counter[str] = Counter()
    tests: Counter[str] = Counter()
    for line in recorded.splitlines():
        cpu_s, _, test_id = line.partition(" ")
        file = test_id.partition("::")[0]
        folder = "/".join(Path(file).parent.parts[:2]) + "/"
        for name in (file, folder, "all"):
            seconds[name] += float(cpu_s)
            tests[name] += 1

    dearest_first = [name for name, _ in seconds.most_common()]
    files = [name for name in dearest_first if name.endswith(".py")]
    folders = [name for name in dearest_first if name.endswith("/")]
    rows = [
        f"{seconds[name]:6.0f} s {tests[name]:6} tests  {name}" for name in (*files[:_SHOWN_FILES], *folders, "all")
    ]
    return "\n".join(rows)


if __name__ == "__main__":
    print(summary(Path(sys.argv[1]).read_text(encoding="utf-8")))
