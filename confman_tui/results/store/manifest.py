"""``run.json`` of a kept run: what was measured and how, and the figures for the list of runs.

It contains everything that the list needs, and everything that decides whether two runs are comparable.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any, Literal

import msgspec

from confman_tui.results.files.formats import DAMAGE, from_json, read_json, to_json, write_json
from confman_tui.results.files.output_folder import ResultsError
from confman_tui.results.verdict import NO_ROUND, NO_SUCCESS

SCHEMA_VERSION = 3
"""Version of ``run.json``, to be raised by one with every addition."""
FILE_NAME = "run.json"

Kind = Literal["scenario", "step", "series", "drill", "sweep", "watch"]


class Watch(msgspec.Struct, frozen=True, kw_only=True):
    """The watch's intervals, and its additional load."""

    poll_s: float
    """Seconds between two health polls of a node while all is well."""
    alert_s: float
    """The same in trouble."""
    probe_s: float | None
    """Longest time without a write before a probe write, in seconds; 0: no probe; None: as needed."""
    polls: int | None = None
    """Health polls that the run added; None before its end."""
    probe_writes: int | None = None
    """Probe writes that the run added; None before its end."""


class Machine(msgspec.Struct, frozen=True, kw_only=True):
    """The machine that made the load."""

    cores: int | None = None
    """Usable by the program."""
    model: str = ""
    """Of the processor."""
    memory_bytes: int | None = None
    kernel: str = ""
    """System and its release."""
    python: str = ""


class Cluster(msgspec.Struct, frozen=True, kw_only=True):
    """The measured cluster."""

    nodes: tuple[str, ...] = ()
    """Base URLs."""
    entry: str = ""
    demo: bool = False
    """Whether it is the demo cluster."""
    fsync: bool | None = None
    """Whether the demo cluster waited for its disks; None on any other."""
    election_timeout_ms: tuple[int, int] | None = None
    """Range of the demo cluster's election timeout; None on any other."""
    heartbeat_ms: int | None = None
    """The demo cluster's heartbeat interval; None on any other."""
    rtt_ms: int = 0
    """The round-trip time added between the demo cluster's nodes."""
    relay: bool = False
    """Whether the Raft traffic of the demo's etcd went through the relay."""
    server_version: str = ""
    """Version of the server; empty if it does not report one."""
    system: str = "Confman"
    """What the nodes are. Runs that don't say it are Confman's."""
    consistency: str = ""
    """What reads asked for; empty where the nodes decide."""
    context: str = ""
    """Its name in the settings file (``--context``)."""

    @property
    def name(self) -> str:
        """For lists of runs: ``demo``, its context, or its first endpoint."""
        return "demo" if self.demo else self.context or min(self.nodes, default="").partition("://")[2]


class Figures(msgspec.Struct, frozen=True, kw_only=True):
    """The headline figures; None if the run has no such figure."""

    requests: int | None = None
    failed: int | None = None
    rps: float | None = None
    """Successful requests per second."""
    p50_us: int | None = None
    p99_us: int | None = None
    elections: int | None = None
    longest_without_writes_s: float | None = None
    """Of the elections that were measured."""
    client_stall_s: float | None = None
    lost: int | None = None
    """Acknowledged writes; None where nothing was read back."""
    verdict: str = ""
    """The most important reason in a few words; ``ok`` if the run passed."""
    state: str = ""
    """``passed``, ``failed``, ``marked`` or ``not judged`` (`confman_tui.results.verdict`); empty until the end."""
    exit_code: int | None = None
    """The exit code that follows by itself."""
    reasons: tuple[str, ...] = ()
    """All reasons, each in a few words, in order of weight."""


class Manifest(msgspec.Struct, frozen=True, kw_only=True):
    """A kept run. Times are seconds since the epoch unless a name says otherwise."""

    id: str
    """The name of its folder."""
    kind: Kind
    started: float
    schema_version: int = SCHEMA_VERSION
    scenario: str = ""
    """Name of what ran, with its users: ``write-10u``; of a series or a sweep that of its files."""
    of_scenario: str = ""
    """Its name in the catalogue."""
    tier: str = ""
    label: str = ""
    """The user's label; may be empty."""
    complete: bool = False
    """Whether the run was recorded to its end; False: it is still in progress, or the program was killed."""
    ended: float | None = None
    stopped_early: bool = False
    users: int | None = None
    rate: float | None = None
    """Requests per second that an open loop was started with; None: closed loop."""
    duration_s: float | None = None
    """Measured length in seconds; until the end the planned one, None if there is none."""
    payload_bytes: int | None = None
    workload: str = ""
    """`Workload.description` of a workload file or preset."""
    protocol: str = "http"
    payload_kind: str | None = None
    reads: str | None = None
    """How reads were spread over the nodes (``--reads``); None: it only writes."""
    writes: str | None = None
    """Likewise its writes (``--writes``); None: it only reads, or an early version kept it."""
    routing: str = "healthy"
    keepalive_s: float | None = None
    """None with the default routing, which has none."""
    warmup_s: float = 0.0
    workers: int = 0
    """Number of worker processes; 0: the program itself made the load."""
    entries_before: int | None = None
    """Entries on the cluster before it."""
    request_timeout_s: float | None = None
    poll_timeout_s: float | None = None
    faults: str = ""
    """The fault schedule in the form of ``--faults``; empty if there was none."""
    objective: str = ""
    """What a capacity search demanded, in words; empty for any other run."""
    watch: Watch | None = None
    versions: dict[str, str] = {}
    """Versions of the program and of packages that may affect the figures."""
    machine: Machine = Machine()
    cluster: Cluster = Cluster()
    git_commit: str = ""
    """Commit of the folder in which the program was started; empty if that is not in a repository."""
    git_branch: str = ""
    parent: str = ""
    """Id of the series or sweep that it is a step of."""
    repeat: int = 1
    """Its number among the repeated runs (``--repeat``), from 1."""
    repeats: int = 1
    """Number of requested repeats."""
    group: str = ""
    """Id of the first of the repeated runs; empty where it ran once."""
    writer_pid: int | None = None
    """Id of the process that writes it."""
    writer_started: float | None = None
    """When that process was started, by the system."""
    figures: Figures = Figures()

    @property
    def origin(self) -> tuple[str, str, float, int | None]:
        """The same for a run and for copies of its folder, and for no other run."""
        return self.kind, self.scenario, self.started, self.writer_pid

    @property
    def newer(self) -> bool:
        """Whether a newer version of the program wrote it, so that some of it may not be shown."""
        return self.schema_version > SCHEMA_VERSION


def write_manifest(folder: Path, manifest: Manifest) -> None:
    """Write ``run.json``, or leave the earlier one; raises ResultsError when it can't be written."""
    write_json(folder / FILE_NAME, to_json(manifest))


def read_manifest(folder: Path) -> Manifest:
    """Read the manifest of the run in this folder. Its id is always the folder's name.

    Unknown fields of a newer version are ignored.

    Raises:
        ResultsError: the file can't be read or is no such thing; names the file.
    """
    path = folder / FILE_NAME
    try:
        document = read_json(path, "run")
        if not isinstance(document, dict):
            raise TypeError("no object")
        return manifest_from({**document, "id": folder.name})
    except DAMAGE as error:
        if isinstance(error, ResultsError):
            raise
        why = "is broken" if isinstance(error, json.JSONDecodeError) else "is not the file of a saved run"
        raise ResultsError(f"{path} {why}, so the run is left out") from error


def manifest_from(document: dict[str, Any]) -> Manifest:
    """Parse a manifest; raises one of `DAMAGE` if it is invalid."""
    version = document.get("schema_version")
    if isinstance(version, int) and version > SCHEMA_VERSION:
        document = _understood(document)
    return corrected(from_json(document, Manifest))


def corrected(manifest: Manifest) -> Manifest:
    """Release 0.2.0 saved a drill without a checked round as one in which no request succeeded."""
    figures = manifest.figures
    if manifest.kind != "drill" or NO_SUCCESS not in figures.reasons:
        return manifest
    reasons = tuple(NO_ROUND if word == NO_SUCCESS else word for word in figures.reasons)
    figures = msgspec.structs.replace(figures, reasons=reasons, verdict=reasons[0])
    return msgspec.structs.replace(manifest, figures=figures)


def _understood(document: dict[str, Any]) -> dict[str, Any]:
    """The known fields of a newer version's manifest."""
    kept = {}
    for field in msgspec.structs.fields(Manifest):
        if field.name in document:
            try:
                kept[field.name] = msgspec.to_builtins(msgspec.convert(document[field.name], field.type))
            except msgspec.ValidationError:
                if field.required:
                    raise
    return kept
