import shutil
import subprocess

import pytest

from confman_tui.core.text.shell_line import shell_line


@pytest.mark.skipif(shutil.which("bash") is None, reason="bash is not on the PATH")
def test_a_shell_reads_the_words_back_from_one_line():
    words = ["plain", "kill all @1s; $(x) `y`", "it's", "two\nlines \\ 'ä'\x1b[31m", ""]
    line = shell_line(words)
    assert line.isprintable()
    printed = subprocess.run(["bash", "-c", f"printf '%s\\0' {line}"], capture_output=True, check=True).stdout
    assert printed.decode().split("\0")[:-1] == words
