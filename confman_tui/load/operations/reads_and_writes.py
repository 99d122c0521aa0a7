"""Builds the reads of seeded keys, and the writes of new keys with their values. Generating a value must be cheap: per
KB, random text takes about 3 µs including its digest, JSON about 10 µs, and a constant value no time."""

import random
import ssl
import string
from collections.abc import Callable, Iterable
from functools import partial
from itertools import cycle

from confman_tui.core.clock import now
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome, bytes_digest
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import HttpRequest, KnownValue, Read, Writer
from confman_tui.workloads.data.seeded_values import seeded_value
from confman_tui.workloads.keyspace import weighted_chooser

_MAX_TOTAL_COMPARED_BYTES = 32 * 1024 * 1024
"""The memory limit for the values that reads expect. Beyond it, only each value's prefix and length are compared."""
_MIN_COMPARED_BYTES = 64
_TOKEN_DIGITS = 5

_last_key_token = random.SystemRandom().randrange(16**_TOKEN_DIGITS)

_RANDOM = random.Random()
"""A separate random generator, so that seeding the global generator can't make two workers write the same values."""
_CHARACTER_BY_BYTE = (string.ascii_letters + string.digits + "+/").encode() * 4
"""The 64 characters of base64, each for four of a byte's 256 values."""
_AVAILABILITY_ZONE_LETTERS = "abc"
_MIN_JSON_BYTES = 96
"""Shorter values are random text: JSON of that length would have no room for the part that makes each value unique."""
_JSON_CHECKSUM_START = '],"checksum":"'
_JSON_END = '"}'

PayloadFactory = Callable[[bytes], bytes]
"""Makes an ASCII value from hex digits that are unique to one write."""


def compared_seeded_bytes(plan: RunPlan) -> int:
    """Return how much of a seeded value each read compares, besides its length."""
    return max(_MIN_COMPARED_BYTES, _MAX_TOTAL_COMPARED_BYTES // max(len(plan.keys), 1))


class SeededRead:
    """A system's `Read` of a seeded key, as a `PreparedRequest`. Users implement `Read`, so its names are fixed."""

    __slots__ = ("accept_body", "key", "read", "request")

    def __init__(self, read: Read, key: tuple[str, str]) -> None:
        self.read = read
        self.key = key
        self.request = read.request
        self.accept_body = read.is_in

    def wanted_keys(self) -> list[tuple[str, str]]:
        return [self.key]


def seeded_key_reads(plan: RunPlan) -> tuple[SeededRead, ...]:
    system, size = SYSTEMS[plan.access.system], plan.seeded_bytes
    compared = compared_seeded_bytes(plan)
    reads = (
        system.read(
            *(namespace, key, KnownValue(size, partial(seeded_value, namespace, key)) if size else None),
            compared=compared,
            consistency=plan.access.consistency,
        )
        for namespace, key in plan.keys
    )
    return tuple(map(SeededRead, reads, plan.keys, strict=True))


def new_key_token(keys: Iterable[tuple[str, str]]) -> str:
    """Return a five-digit hex prefix for new keys, unused by earlier runs and the seeded (namespace, key) ``keys``."""
    global _last_key_token
    seeded = {key[4 : 4 + _TOKEN_DIGITS] for _namespace, key in keys}
    while True:
        _last_key_token = (_last_key_token + 1) % 16**_TOKEN_DIGITS
        token = f"{_last_key_token:0{_TOKEN_DIGITS}x}"
        if token not in seeded:
            return token


class Mutation:
    """A request that changes a key, with the fields for the operation history.

    ``digest`` becomes `Operation.value`. It is a hash of the written value for a put or an overwrite, `NO_VALUE` for a
    delete, and the new count (no hash) for a compare-and-swap of a counter.
    """

    kind: Kind
    outcome = WriteOutcome.ACKNOWLEDGED
    """The outcome unless the request fails. Checking the response may change it."""
    revision = 0
    """For a compare-and-swap, the counter's old count, which is not the store's revision. 0 for other requests."""
    started = 0.0
    """When the request was first sent; set by the Locust user that sends it."""

    def __init__(self, namespace: str, key: str, request: HttpRequest, digest: int) -> None:
        self.namespace = namespace
        self.key = key
        self.request = request
        self.digest = digest

    def accept_body(self, body: bytes | None) -> bool:
        """Return whether the body of a 200 response confirms the change."""
        raise NotImplementedError

    def as_operation(
        self, ended: float, node: str, failure: RequestFailure | None, due: float | None, user: int
    ) -> Operation:
        """Return the history's record of this request. ``due`` is an open loop's intended start."""
        return Operation(
            self.kind,
            self.namespace,
            self.key,
            self.digest,
            self.started,
            ended,
            node,
            self.outcome if failure is None else failure.write_outcome,
            due,
            user,
            self.revision,
            failure is not None and failure.rejected,
        )


class Write(Mutation):
    """A put of a new key, or an overwrite. ``key_suffix`` is the part of the key that ``writer`` does not know, and
    ``value`` is already encoded for the system."""

    def __init__(
        self, kind: Kind, namespace: str, key: str, key_suffix: str, writer: Writer, value: bytes, digest: int
    ) -> None:
        path, body, self._confirmation = writer(key_suffix, value)
        self.kind, self._writer = kind, writer
        super().__init__(namespace, key, HttpRequest(writer.method, path, body, writer.headers), digest)

    def accept_body(self, body: bytes | None) -> bool:
        """Return whether the body of a 200 response confirms the write."""
        return self._writer.is_done(body, self._confirmation)


class WriteMaker:
    """Builds writes to keys that were never used before, and the warm-up's overwrites of a fixed set of keys."""

    def __init__(self, plan: RunPlan, *, digests: bool) -> None:
        """With ``digests``, each value's digest is computed, so that the write can be verified later."""
        system = SYSTEMS[plan.access.system]
        self._writers = tuple((name, system.writer(name, "key-")) for name in plan.namespaces)
        writer_of = dict(self._writers)
        self._warmup_keys = cycle(
            [(name, key, key.removeprefix("key-"), writer_of[name]) for name, key in plan.warmup_keys]
        )
        self.warmup_ends = 0.0
        """When the warm-up ends, on the program's clock."""
        self._token = new_key_token((*plan.keys, *plan.warmup_keys))
        self._sequence = 0
        sizes = plan.workload.size_weights(plan.payload_bytes)
        makers = [payload_factory(plan.payload_kind, size) for size in sizes]
        draw = weighted_chooser(makers, sizes.values())
        self.make_payload = makers[0] if len(makers) == 1 else lambda digits: draw()(digits)
        self._encoded = system.encoded
        self._computes_digests = digests
        self._constant_value = (
            self._value_and_digest(b"") if plan.payload_kind is PayloadKind.SAME and len(sizes) == 1 else None
        )

    def set_key_token(self, token: str) -> None:
        """Set the hex prefix that makes this process's new keys and values unique."""
        self._token = token

    def next(self) -> Write:
        number = self._sequence
        self._sequence = number + 1
        unique = f"{self._token}{number:07x}"
        namespace, writer = self._writers[number % len(self._writers)]
        value, digest = self._constant_value or self._value_and_digest(unique.encode())
        return Write(Kind.PUT, namespace, f"key-{unique}", unique, writer, value, digest)

    @property
    def is_warming_up(self) -> bool:
        return now() < self.warmup_ends

    def next_in_warmup(self) -> Write:
        """Return a write to the next of `RunPlan.warmup_keys`."""
        return Write(Kind.OVERWRITE, *next(self._warmup_keys), *(self._constant_value or self.next_value()))

    def next_value(self) -> tuple[bytes, int]:
        """Return an encoded value that no other write has, and its digest."""
        self._sequence += 1
        return self._value_and_digest(f"{self._token}{self._sequence:07x}".encode())

    def _value_and_digest(self, unique_digits: bytes) -> tuple[bytes, int]:
        value = self.make_payload(unique_digits)
        return self._encoded(value), bytes_digest(value) if self._computes_digests else 0


def payload_factory(kind: PayloadKind, size_bytes: int) -> PayloadFactory:
    """Return a function that makes values of this kind and length. A value has as many of the write's unique digits as
    fit, at the start of JSON or at the end of random text. Where JSON would not fit, the value is random text."""
    if kind is PayloadKind.SAME:
        value = _random_text(size_bytes)
        return lambda digits: value
    if kind is PayloadKind.JSON and size_bytes >= _MIN_JSON_BYTES:
        return lambda digits: _config_json(digits, size_bytes)

    def make(digits: bytes) -> bytes:
        ending = digits[-size_bytes:] if size_bytes else b""
        return _random_text(size_bytes - len(ending)) + ending

    return make


def _random_text(size: int) -> bytes:
    # From a few hundred bytes on, OpenSSL's generator is faster than `random`.
    return ssl.RAND_bytes(size).translate(_CHARACTER_BY_BYTE)


def _config_json(unique_digits: bytes, size: int) -> bytes:
    """Return a JSON object like a service's configuration. It is valid, in case a server parses it."""
    parts = [f'{{"revision":"{unique_digits.decode()}","backends":[']
    left = size - len(parts[0]) - len(_JSON_CHECKSUM_START) - len(_JSON_END)
    while True:
        record = _random_backend_json()
        if len(record) + 1 > left:
            break
        parts.append(record if len(parts) == 1 else f",{record}")
        left -= len(parts[-1])
    return "".join((*parts, _JSON_CHECKSUM_START, _random_text(left).decode(), _JSON_END)).encode()


def _random_backend_json() -> str:
    bits = _RANDOM.getrandbits(112)
    return (
        f'{{"host":"10.{bits & 255}.{bits >> 8 & 255}.{bits >> 16 & 255}","port":{8000 + (bits >> 24 & 1023)},'
        f'"zone":"eu-west-1{_AVAILABILITY_ZONE_LETTERS[(bits >> 34 & 255) % 3]}","weight":{bits >> 42 & 127},'
        f'"timeout_ms":{1 + (bits >> 49 & 63)}00,"enabled":{"true" if bits >> 55 & 7 else "false"},'
        f'"token":"{bits >> 58:014x}"}}'
    )
