"""The tests assume nothing that is known to differ on macOS, where CI runs them only once a week."""

import re
from pathlib import Path

import pytest

ERROR_NUMBER = re.compile(r"(?<![\"'\w])(OSError|gaierror|BrokenPipeError|Connection\w+Error)\(-?\d+,")
"""Error numbers differ between systems: use `errno`'s names."""
PORT_WITHOUT_LISTENER = re.compile(r"(\w+)\.bind\(\(.*\n(?!.*\1\.listen\()")
"""macOS drops an attempt to connect to such a port, where Linux refuses it: use `free_port`."""


def assumptions_in(source):
    patterns = (ERROR_NUMBER, PORT_WITHOUT_LISTENER)
    return [found[0].strip() for pattern in patterns for found in pattern.finditer(source)]


def test_no_test_has_an_error_number_or_expects_a_bound_port_to_refuse():
    found = []
    for path in Path(__file__).parent.rglob("*.py"):
        source = path.read_text(encoding="utf-8")
        if path.name != Path(__file__).name and ("rror(" in source or ".bind(" in source):
            found += [f"{path}: {line}" for line in assumptions_in(source) if not line.startswith("datagram.")]
    assert found == []


@pytest.mark.parametrize(
    ("source", "count"),
    [
        ('raise OSError(99, "Cannot assign requested address")', 1),
        ('raise OSError(errno.EADDRNOTAVAIL, "Cannot assign requested address")', 0),
        ("closed.bind((HOST, 0))\nconnect(closed)", 1),
        ("server.bind((HOST, 0))\nserver.listen()", 0),
    ],
)
def test_each_assumption_is_noticed_and_its_remedy_is_not(source, count):
    assert len(assumptions_in(source)) == count
