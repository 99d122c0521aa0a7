"""Each kind of file that a user gives us is read as UTF-8, and any other encoding gets the same sentence."""

from pathlib import Path

import pytest
import trustme

from confman_tui import cli
from confman_tui.clients.tls import TlsOptions, make_context
from confman_tui.core.errors import UsageError
from confman_tui.core.text.encoding import NotUtf8Error, decode_text
from confman_tui.storage.files.timeline_rows import read_timeline
from confman_tui.systems import SYSTEMS
from confman_tui.workloads.data.key_registry import read_registry

SENTENCE = "is not UTF-8 text (line 1): save it with the encoding UTF-8"
WIDE = ["utf-16", "utf-16-le", "utf-16-be", "utf-32"]
STATS = "Type,Name,Request Count,Failure Count,Max Response Time,Requests/s\n,Aggregated,1615,11,15.6,807.5\n"
FILES = [
    ("--print-config --config c.toml", "c.toml", "users = 10\n"),
    ("--print-config --workload w.toml", "w.toml", "[operations]\nget = 1\n"),
    ("--print-config --launch l.toml", "l.toml", 'system = "etcd"\ncommand = "sleep {port}"\n'),
    ("--print-config --demo --faults @f", "f", "# a comment\nkill leader @1s for 1s\n"),
    ("--print-config -f own.py", "own.py", "import locust\n"),
    ("--print-config --system consul --from-env", "token", "a-token-of-consul\n"),
    ("check h.jsonl", "h.jsonl", '{"process": 0, "type": "invoke", "f": "write", "value": 1}\n'),
    ("--results-only --output-dir .", "small-read-1u_stats.csv", STATS),
]


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("CONSUL_HTTP_TOKEN_FILE", "token")


@pytest.mark.parametrize(("line", "name", "text"), FILES)
def test_a_byte_order_mark_and_windows_line_endings_change_nothing(line, name, text, capsys):
    outcomes = []
    for saved in (text, "\ufeff" + text.replace("\n", "\r\n")):
        Path(name).write_bytes(saved.encode())
        outcomes.append((cli.main(line.split()), capsys.readouterr().err))
    assert outcomes[0] == outcomes[1]
    assert outcomes[0][0] != 2


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le"])
@pytest.mark.parametrize(
    ("line", "name", "text"), [*FILES, ("--results-only --output-dir .", "small-read-1u_summary.json", "{}")]
)
def test_another_encoding_ends_the_command_with_one_sentence(line, name, text, encoding, capsys):
    Path(name).write_bytes(text.encode(encoding))
    assert cli.main(line.split()) == 2
    assert SENTENCE in capsys.readouterr().err.replace("\n    ", " ")


@pytest.mark.parametrize("encoding", WIDE)
@pytest.mark.parametrize(
    "read",
    [
        pytest.param(read_registry, id="key registry"),
        pytest.param(read_timeline, id="timeline"),
        pytest.param(lambda path: SYSTEMS[str(path)], id="plug-in"),
        pytest.param(lambda path: make_context(TlsOptions(ca_file=str(path))), id="CAs"),
        pytest.param(lambda path: make_context(TlsOptions(insecure=True, cert_file=str(path))), id="certificate"),
    ],
)
def test_files_that_are_read_later_get_it_too(read, encoding, tmp_path):
    path = tmp_path / "file.py"
    path.write_bytes(trustme.CA().cert_pem.bytes().decode().encode(encoding))
    with pytest.raises(UsageError) as refused:
        read(path)
    assert SENTENCE in str(refused.value)


@pytest.mark.parametrize("data", [b"a\n\xe4\n", b"\xef\xbb\xbfa\r\n\xe4", b"a\nb\0"])
def test_the_sentence_names_the_first_line_that_is_wrong(data):
    with pytest.raises(NotUtf8Error, match=r"\(line 2\)"):
        decode_text(data)


def test_a_byte_order_mark_does_not_hide_a_comment_that_swallows_a_line_of_a_launch_file(capsys):
    Path("l.toml").write_text('command = """\nsleep {port} # a \\\n 1\n"""\nsystem = "etcd"\n', encoding="utf-8-sig")
    assert cli.main(["--print-config", "--launch", "l.toml"]) == 2
    assert "hides the next line" in capsys.readouterr().err
