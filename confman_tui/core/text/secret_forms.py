"""The one rule for what is a secret: a value whose name suggests a credential, in a variable, a flag, a connection
string or a configuration file; the password in a URL; and a private key. `confman_tui.core.secret` hides them.

The patterns first find "spans": the places in a text where a secret stands. Those have two uses:

- `shown_text`, `shown_variable` and `redact_secrets` replace the spans in that same text, however short they are.
- The ``secrets_in_*`` functions return the values at the spans, which are then hidden wherever they appear. So they
  leave out what would match ordinary text: short values, words such as ``true``, and paths.
"""

import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple
from urllib.parse import unquote

from confman_tui.core.environment import SECRET_VARIABLES
from confman_tui.core.secret import HIDDEN, hide, remember, remember_suspects

_PASSWORD = r"passw|passphrase|pass(?![a-z])(?<!bypass)|(?<=[_.-])pwd$"
_PASSWORD_NAME = re.compile(rf"(?i){_PASSWORD}")
_SECRET_NAME = re.compile(
    rf"(?i){_PASSWORD}|token|secret|credential|key(?![a-z])|(?:api|unseal).?keys|auth(?![a-z])|authorization|encrypt$"
)
"""Names such as ``DB_PASSWORD``, ``--api-key`` or ``VAULT_TOKEN``, but not keyspace or author."""
_SETTING_NAME = re.compile(
    r"(?:[_.:-]|(?<=[a-z])(?=[A-Z]))(?i:ttl|timeout|interval|lifetime|expiry|duration"
    r"|period|seconds|secs|minutes|ms|size|length|bytes|bits|count|limit|cost|rounds|enabled?|disabled?|required|type"
    r"|mode|method|algorithm|file|path|dir|sock|socket|initial.cluster.token)$"
)
"""Names such as ``TOKEN_TTL`` and ``KeyCacheSize``, which only say how credentials or keys are handled. etcd's
``initial-cluster-token`` is no secret either: it names the cluster, and the members' names often contain it."""
_LOGIN_NAME = re.compile(r"(?i)(?:^|[_.-])(?:u|user)$")
"""Names such as ``--user`` and ``-u``, whose value may be a name, a colon and a password."""

_NAMED = re.compile(
    r"""(?<![\w./-])(?:(?P<flag>--?[\w.-]++)[ \t]++(?![-=:])"""
    r"""|(?P<name>[\w.-]++(?:(?::[\w.-]++){1,8}+(?==))?+)["']?+(?:[ \t]*+(?:=>?+|:(?!//|:)|(?=\{))|>)[ \t]*+)"""
    r"""|^[ \t]*+(?P<directive>\w[\w.-]*+)[ \t]++(?=[^\s=:{]\S*+[ \t]*+$)""",
    re.MULTILINE,
)
"""A name, up to where its value begins: ``--name value``, ``name=value``, ``"name": value``, ``<name>value``, or a
line ``name value``."""
_VALUE = re.compile(
    r"""(?i:(?:bearer|basic)[ ])?+(?:"(?P<double>(?:[^"\\\n]|\\.){1,4096}+)"|'(?P<single>[^'\n]{1,4096}+)'"""
    r"""|[{\[](?P<block>[^{}\[\]]{1,4096}+)[}\]]|(?P<bare>(?![{\[])(?:[^\s"'<;]|;(?![\w .-]{1,40}=)){1,4096}+))"""
)
"""The value after a `_NAMED`: ``"two words"``, ``'two words'``, a block such as ``["a", "b"]``, or a bare word, as in
``Bearer abc``. A bare word ends before the next setting of a connection string."""
_QUOTED_ITEM = re.compile(r'"([^"\n]*+)"(\s*+[:=])?')
"""A string in a block, with the colon or equals sign after it if it is a key, as in ``"agent": "abc"``."""
_WHOLE_WORD = re.compile(r"(?:--?|/)?(?P<name>[\w.-]++(?:(?::[\w.-]++){1,8}+(?==))?+)[=:](?P<value>.+)", re.DOTALL)
"""A word of a command that has both name and value, such as ``--token=abc`` or ``BlobStore:ClusterToken=abc``."""
_NEXT_SETTING = re.compile(r";[\w .-]{1,40}=")
"""Tells a connection string from a password with a semicolon."""
_LOGIN_IN_URL = re.compile(r"://(?P<url>[^\s/]{1,4096})@|(?<![^\s=\"'])(?P<dsn>[\w.-]++:\S{1,256}?)@(?:tcp|unix)\(")
"""The login in ``postgres://app:SECRET@db/app``, or in a DSN such as ``app:SECRET@tcp(db:3306)/app``."""
_PRIVATE_KEY = re.compile(r"-----BEGIN [A-Z ]*PRIVATE KEY-----([^-]++)")
_CONFMAN_API_KEY = re.compile(r"\bconfman_(?!tui)[A-Za-z0-9]++_\w+")
_NO_SECRET = re.compile(r"(?i)true|false|none|null|enabled|disabled|\$\{?\w+\}?|\S+\.(?:pem|key|crt)")
"""Values that are no secret whatever their name is, such as ``true``, ``${TOKEN}`` or ``server.key``."""
_MAX_LOGIN_CHARS = 200
_MIN_TOKEN_AS_USER_CHARS = 16
_MIN_PASSWORD_CHARS = 4
_MIN_SECRET_CHARS = 6
"""Shorter values are switches or numbers more often than credentials, and would be hidden in every line."""

_Hide = Callable[[str, str], str]
"""`hide`, or `hide_in_own_text` for an endpoint or a path."""


class _Span(NamedTuple):
    """Where a secret is in a text."""

    start: int
    end: int
    is_password: bool = False
    is_login: bool = False
    """Whether it is ``name:password``, of which only the password is a secret elsewhere."""


def is_secret_name(name: str) -> bool:
    """Return whether the name of a variable, flag or setting suggests that its value is a credential."""
    return _SECRET_NAME.search(name) is not None and _SETTING_NAME.search(name) is None


def _span_of_value(name: str, text: str, start: int, end: int) -> Iterator[_Span]:
    """Yield the span from ``start`` to ``end``, if a value of this name is a secret or a login."""
    if is_secret_name(name):
        yield _Span(start, end, is_password=_PASSWORD_NAME.search(name) is not None)
    elif _LOGIN_NAME.search(name) and ":" in text[start:end]:
        yield _Span(start, end, is_login=True)


def _named_spans(text: str) -> Iterator[_Span]:
    """Yield the spans of the values that follow a telling name, as in ``password: x`` or ``--token x``."""
    position = 0
    while named := _NAMED.search(text, position):
        position = named.end()
        name = named["flag"] or named["name"] or named["directive"]
        if name.lower() == "pwd":  # in a connection string, unlike the variable PWD
            name = "password"
        is_secret = is_secret_name(name)
        if not (is_secret or _LOGIN_NAME.search(name)):
            continue

        search_end = len(text) if is_secret else position + _MAX_LOGIN_CHARS
        value = _VALUE.match(text, position, search_end)
        if value is None:
            continue
        form = value.lastgroup or ""
        start, end = value.span(form)
        if form != "block":
            yield from _span_of_value(name, text, start, end)
            if is_secret:
                position = value.end()
        elif name.lower().endswith("s"):  # a block of several secrets, such as the tokens of Consul
            for item in _QUOTED_ITEM.finditer(text, start, end):
                is_key = item[2] is not None  # a colon or an equals sign follows
                if not is_key:
                    yield _Span(*item.span(1))


def _spans_in_text(text: str) -> Iterator[_Span]:
    yield from _named_spans(text)
    for login in _LOGIN_IN_URL.finditer(text):
        yield _Span(*login.span(login.lastgroup or 0), is_login=True)
    for private_key in _PRIVATE_KEY.finditer(text):
        yield _Span(*private_key.span(1))
    for api_key in _CONFMAN_API_KEY.finditer(text):
        yield _Span(*api_key.span())


def _spans_in_command(words: Sequence[str]) -> Iterator[list[_Span]]:
    """Yield the spans of each word. The value of a flag is the rest of its word, or the next word, spaces included."""
    for before, word in zip(("", *words), words, strict=False):
        spans = list(_spans_in_text(word))
        is_flag = word.startswith("-")
        name_and_value = _WHOLE_WORD.fullmatch(word)
        if name_and_value and (is_flag or not _NEXT_SETTING.search(word)):
            spans += _span_of_value(name_and_value["name"], word, *name_and_value.span("value"))
        follows_flag = re.fullmatch(r"(?:--?|/)[\w.:-]+", before)
        if follows_flag and word and not is_flag:
            spans += _span_of_value(before, word, 0, len(word))
        yield spans


def _is_a_path(value: str) -> bool:
    folder = value.rpartition("/")[0]
    return value.startswith(("/", "./", "../")) and (os.path.exists(value) or os.path.isdir(folder))  # noqa: PTH110, PTH112 (they never raise)


def _values_at(text: str, span: _Span) -> Iterator[str]:
    """Yield the secret, and each part of it that may appear alone, such as a line or one of a list of keys."""
    whole = text[span.start : span.end]
    name, colon, password = whole.partition(":")
    if span.is_login and not colon:  # a long user name without a password is a token
        values = [name] if len(name) >= _MIN_TOKEN_AS_USER_CHARS else []
    elif span.is_login:
        values = [password]
    elif _is_a_path(whole):
        return
    else:
        values = [whole]
        values += re.split(r"[\n,]", whole)
        values.append(re.split("[;&]", whole)[0])  # without any settings that follow it
        if not password.startswith("//"):  # the rest of a URL is no password
            values.append(password)
    min_chars = _MIN_PASSWORD_CHARS if span.is_password or span.is_login else _MIN_SECRET_CHARS
    for value in map(str.strip, values):
        if len(value) >= min_chars and not (_NO_SECRET.fullmatch(value) or _is_a_path(value)):
            yield value
            yield unquote(value)


def _secrets_at(text: str, spans: Iterable[_Span]) -> set[str]:
    secrets = set[str]()
    for span in spans:
        secrets.update(_values_at(text, span))
    return secrets


def secrets_in_text(text: str) -> set[str]:
    """Return the secrets in a configuration file, a script, a URL or a connection string."""
    return _secrets_at(text, _spans_in_text(text))


def secrets_in_command(words: Sequence[str]) -> set[str]:
    secrets = set[str]()
    for word, spans in zip(words, _spans_in_command(words), strict=True):
        secrets |= _secrets_at(word, spans)
    return secrets


def _secrets_by_name(name: str, text: str) -> set[str]:
    return _secrets_at(text, _span_of_value(name, text, 0, len(text)))


def secrets_in_variables(variables: Mapping[str, str]) -> set[str]:
    secrets = set[str]()
    for name, text in variables.items():
        secrets |= secrets_in_text(text) | _secrets_by_name(name, text)
    return secrets


def remember_inherited(variables: Mapping[str, str]) -> None:
    """Have the secrets in inherited variables hidden from now on. Each process that reads others' text calls this.

    If only a variable's name suggests a secret, and it is not one of `SECRET_VARIABLES`, its value is a "suspect". A
    suspect is hidden in other programs' text and in commands, but not in our own labels, endpoints and paths.
    """
    credentials = {name: text for name, text in variables.items() if name in SECRET_VARIABLES}
    remember(secrets_in_variables(credentials))
    remember(secret for text in variables.values() for secret in secrets_in_text(text))
    remember_suspects(value for name, text in variables.items() for value in _secrets_by_name(name, text))


def _without(text: str, spans: list[_Span], replacement: str, hide_known: _Hide = hide) -> str:
    """Replace the spans, of which overlapping ones count as one, and hide the known secrets in the rest."""
    parts = []
    position = 0
    for span in sorted(spans):
        if span.start >= position:
            parts += [hide_known(text[position : span.start], replacement), replacement]
        position = max(position, span.end)
    parts.append(hide_known(text[position:], replacement))
    return "".join(parts)


def shown_text(text: str, hide_known: _Hide = hide) -> str:
    """Return a command or a list of variables without the secrets in it, however short."""
    text = hide_known(text, HIDDEN)
    return _without(text, list(_spans_in_text(text)), HIDDEN, hide_known)


def shown_variable(name: str, value: str, hide_known: _Hide = hide) -> str:
    """Return a variable's value as it may be shown and saved."""
    spans = [*_span_of_value(name, value, 0, len(value)), *_spans_in_text(value)]
    return _without(value, spans, HIDDEN, hide_known)


def redact_secrets(words: Sequence[str]) -> list[str]:
    """Return a command's words with ``…`` for each secret."""
    return [_without(word, spans, "…") for word, spans in zip(words, _spans_in_command(words), strict=True)]
