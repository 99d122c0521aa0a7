"""A launch file's commands follow a shell's habits, or the message names the habit."""

from pathlib import Path

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.settings.local_cluster.launch_file import load_launch


def literal(text):
    return f"'''{text} '''"


def command_of(folder, toml_value):
    (folder / "a.toml").write_bytes(f'system = "consul"\ncommand = {toml_value}\n'.encode())
    return list(load_launch(str(folder / "a.toml")).command)


@pytest.mark.parametrize(
    ("value", "words"),
    [
        ('"""\ns -a\n  # -b it\'s off\n  -c # why\n"""', ["s", "-a", "-c"]),
        ("'''s a#b \"#c\" \\#d'''", ["s", "a#b", "#c", "#d"]),
        ("'''s \\\n -a \\  \n # -b \\\n -c\\\n -d'''", ["s", "-a", "-c", "-d"]),
        ("'''s \\\r\n -a\r\n -b'''", ["s", "-a", "-b"]),
        ("\"exec s ~/a '~/b' ''\"", ["s", f"{Path.home()}/a", "~/b", ""]),
        ("'''A={secret} sh -c \"a | b $A\" '>' ${B} '''", ["A={secret}", "sh", "-c", "a | b $A", ">", "${B}"]),
        (
            literal('nice /bin/bash -o pipefail -ec "s ${A} $(b)"'),
            ["nice", "/bin/bash", "-o", "pipefail", "-ec", "s ${A} $(b)"],
        ),
        (
            literal(r"""s '$A' "\$A" \$A "a$" "$"A "${a.b}" "\"a\\" """),
            ["s", "$A", "$A", "$A", "a$", "$A", "${a.b}", '"a\\'],
        ),
        ('["s", "$A"]', ["s", "$A"]),
    ],
)
def test_words(tmp_path, value, words):
    assert command_of(tmp_path, value) == words


@pytest.mark.parametrize(
    ("value", "said"),
    [
        ('"s >log"', "> means nothing"),
        ('"s 2>/dev/null"', "2> means nothing"),
        ('"a; s"', "; means nothing"),
        ('"s --data $HOME/a"', r"\$HOME is not replaced"),
        (literal('s --data "$A/{name}"'), r"\$A is not replaced"),
        (literal('s --data="it\'s $A"'), r"\$A is not replaced"),
        (literal('B="$A" s'), "is not replaced"),
        (literal('s "$(nproc)"'), "is not replaced"),
        (literal('s -c "$A"'), "is not replaced"),
        (literal('sh s.sh "$A"'), "is not replaced"),
        (literal('sh -c "s $1" sh "$A"'), "is not replaced"),
        ('"s"\nsetup = ' + literal('s "$A"'), "setup: .*is not replaced"),
        ('"s"\nafter_start = ' + literal('s "$A"'), "after_start: .*is not replaced"),
        ('"s $(nproc)"', r"\$\( is not replaced"),
        ("'.\\bin\\server'", "Windows path"),
        ('".\\target\\release"', "Windows path"),
        ('"C:\\server"', "Windows path"),
        ('"""s \\\n # -a \\\n -b"""', "hides the next line"),
        ('"A=1"', "must name a program"),
        ('"# s"', "must name a program"),
        ('"s \'a"', "never closed"),
        ('"s {relay:raft}"', "is not a placeholder"),
    ],
)
def test_refusals(tmp_path, value, said):
    with pytest.raises(UsageError, match=said):
        command_of(tmp_path, value)
