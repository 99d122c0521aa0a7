"""The wordings of what the checks of a history, and of the load's requests, have found."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from confman_tui.checks.client_stall import ClientStall
from confman_tui.checks.durability.finding import violations_text
from confman_tui.checks.leases import LeaseLoss
from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.checks.reads.evidence import Anomaly, anomaly_text
from confman_tui.checks.reads.finding import format_age
from confman_tui.clients.node_names import short_names
from confman_tui.history.statement import Statement, StatementKind
from confman_tui.history.write_verdict import Verification
from confman_tui.load.run_model import CAUSE_TEXT, Cause
from confman_tui.results.formatting import counted
from confman_tui.results.shown_names import NodeNames
from confman_tui.wording.base import Wording, in_brackets, model_of, nodes_text, template, values_of

_KEYS_REMOVED = "somebody removed the run's keys"
_KEYS_EXPIRED = "the store deleted the run's keys"
_WATCH_VIOLATIONS = {
    "missing": "missing",
    "duplicated": "duplicated",
    "out_of_order": "out of order",
    "wrong": "with a wrong value",
}
_LEASE_LOSSES = {
    LeaseLoss.REVOKED: "revoked despite an acknowledged renewal",
    LeaseLoss.UNEXPLAINED: "ended early, perhaps with their node (the token needs node:read to tell)",
    LeaseLoss.EXPIRED: "expired because renewals couldn't get through",
    LeaseLoss.NODE_REMOVED: "ended because Consul removed their node",
}


def _durability(statement: Statement, names: NodeNames) -> str:
    v = model_of(statement, Verification)
    note = names.resolve(v.note)
    counts = _read_back_counts(v)
    if v.inconclusive and not v.failed:
        return f"acknowledged writes could not be checked: {note or 'nothing was read back'} ({counts})"
    if v.failed or v.conclusive:
        return "; ".join(filter(None, (f"{violations_text(v) or '0 lost'} ({counts})", note)))
    return note or ("no acknowledged write to check" if v.asked else "not verified")


def _read_back_counts(v: Verification) -> str:
    nodes = f" from {v.nodes_read} of {counted(v.nodes, 'node')}" if v.nodes else ""
    rejected = f", {v.refused:,} rejected" if v.refused > 0 and v.checked > v.acknowledged else ""
    keys = " keys" if v.conclusive and 1 < v.checked < v.acknowledged else ""  # overwrites share a key
    counts = f"{v.acknowledged:,} acknowledged{rejected}, {v.checked:,}{keys} read back{nodes}"
    more = {
        "seeded": v.seeded,
        "stale": v.stale,
        "on too few nodes": v.unproven,
        "not caught up": v.not_caught_up,
        "late": v.late,
    }
    counts += "".join(f", {count:,} {what}" for what, count in more.items() if count)
    return f"{counts}; {v.unknown:,} indeterminate, {v.recovered:,} applied" if v.unknown else counts


def _reads(statement: Statement, names: NodeNames) -> str:
    verdict = model_of(statement, ReadsVerdict)
    is_violated = statement.values["linearizable"] == 0 or verdict.wrong > 0
    parts = list(_read_violations(statement, verdict, names))
    if is_violated and not parts:
        # A register has one writer. If each read by itself is possible, two of them contradict each other.
        parts = [f"a read returned an older value after a newer one had been seen ({counted(verdict.reads, 'read')})"]
    if not parts:
        parts = [f"0 of {verdict.reads:,} reads stale"]
    if verdict.refused:
        parts.append(f"{counted(verdict.refused, 'read')} failed")
    order = "not linearizable:" if is_violated else "linearizable," if verdict.conclusive else "undecided,"
    promise = verdict.promise if is_violated or verdict.stale else ""
    return "; ".join(filter(None, (f"{order} {', '.join(parts)}", verdict.note, promise)))


def _read_violations(statement: Statement, verdict: ReadsVerdict, names: NodeNames) -> Iterator[str]:
    """Yield what the reads that broke a guarantee have returned. The first clause has the number of all reads."""
    details = in_brackets(", ".join(_stale_read_details(statement, verdict, names)))
    violations = (
        (verdict.wrong, "returned a value that had not been written"),
        (verdict.stale, f"returned an overwritten value{details}"),
        (verdict.read_your_writes_broken, "missed the client's own write (read-your-writes)"),
        (verdict.monotonic_broken, "returned an older value than the one before (monotonic reads)"),
    )
    of_all = f" of {verdict.reads:,} reads"
    for count, what in violations:
        if count:
            yield f"{count:,}{of_all} {what}"
            of_all = ""


def _stale_read_details(statement: Statement, verdict: ReadsVerdict, names: NodeNames) -> Iterator[str]:
    if verdict.oldest_s:
        yield f"max age {format_age(verdict.oldest_s, verdict.oldest_uncertainty_s)}"
    for node, short_name in short_names(statement.nodes).items():
        yield f"{statement.values[f'stale@{node}']:,} from {names.by_url.get(node, short_name)}"
    if verdict.stale_unready:
        yield f"{verdict.stale_unready:,} before the node was ready"


def _unwritten_values(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    return f"{nodes_text(statement, names)} returned {counted(v.unwritten, 'value')} that nobody wrote to that key"


def _counters(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    counts = f"({v.swapped:,} swapped, {v.conflicts:,} conflicts, {v.indeterminate:,} indeterminate)"
    if v.lost or v.doubled or (v.is_complete and v.swapped):
        return f"{v.lost:,} lost and {v.doubled:,} doubled updates {counts}"
    return f"{'no swap succeeded' if v.is_complete else 'the final values were not read'} {counts}"


def _watches(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    events = f"{v.events:,} events"
    if found := [f"{count:,} {text}" for name, text in _WATCH_VIOLATIONS.items() if (count := statement.values[name])]:
        text = f"{events}: {', '.join(found)}"
    elif v.unchecked:
        text = f"{v.unchecked:,} of {v.watchers:,} watchers did not catch up after the run"
    elif v.compacted:
        text = f"{events}; {v.compacted:,} more were compacted before delivery"
    elif v.moved_at_end:
        text = f"{events}; the last ones came only after leaving a silent member"
    elif v.every_event:
        text = f"{events}, none missing, duplicated or out of order"
    else:
        text = f"{events}, all as written, newest delivered"
    if v.p99_ms is None:
        return text
    return f"{text}; write-to-event p99 {v.p99_ms:,.1f} ms; longest silence {v.longest_silence_s:.2f} s"


def _leases(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    parts = [f"{count:,} {text}" for loss, text in _LEASE_LOSSES.items() if (count := statement.values.get(loss))]
    if v.unchecked:
        parts.append(f"{v.unchecked:,} could not be checked after the run")
    if v.not_renewed_in_time:
        parts.append(f"for {v.not_renewed_in_time:,} of them this program sent no renewal in time")
    parts = parts or ["all kept alive", f"longest renewal gap {v.longest_renewal_gap_s:.2f} s"]
    return f"{'; '.join(parts)} ({statement.subject} held: {v.leases:,}, TTL {v.ttl_s} s)"


def _linearizability(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    size = f"{counted(v.operations, 'operation')} on {counted(v.registers, 'register')}"
    if "line" in statement.values:
        what = f": {anomaly_text(Anomaly(v.anomaly), is_cas=bool(v.is_cas))}" if "anomaly" in statement.values else ""
        return f"not linearizable at line {v.line}{what} ({size})"
    if "undecided" in statement.values:
        return f"undecided: the search gave up on {v.undecided:,} after {v.steps:,} steps ({size})"
    return f"linearizable ({size})"


def _downtime(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    if not v.gaps:
        return "none"
    text = f"{v.max_s:.2f} s"
    if v.gaps > 1:
        where = "one run of slow acknowledgements" if v.outages == 1 else f"{v.outages:,} outages"
        text += f" max, {v.total_s:.2f} s total in {where}"
    return f"{text}: {v.why}" if v.why else text


def _client_stall(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    return ClientStall(v.max_s, v.users).value_text


def _failed_requests(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    error = names.resolve(v.error or "")
    example = f"most often {error}" if v.errors > 1 else error
    return f"{v.count:,} of {v.requests:,} requests failed outside any fault or election{in_brackets(example)}"


def _refused_requests(cause: Cause, what_happened: str, statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    example = names.resolve(v.error or "").removeprefix(f"{CAUSE_TEXT[cause]}: ")
    return f"{v.count:,} of {v.requests:,} requests {what_happened}{in_brackets(example)}"


def _locustfile(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    if v.problem:
        return f"{v.problem}: {v.detail}" if v.detail else str(v.problem)
    if v.is_complete:
        return "no exceptions; the file's own writes are not verified"
    return "a worker did not report to the end; the file's writes are not verified"


WORDINGS: dict[str, Wording] = {
    StatementKind.QUOTE: lambda statement, names: names.resolve(values_of(statement).text),
    StatementKind.NOT_CHECKED_AGAIN: template("as recorded, not checked again: {text}"),
    StatementKind.DURABILITY: _durability,
    StatementKind.READS: _reads,
    StatementKind.TWO_LEADERS: template("two leaders in term {term}: {nodes} each claimed it, and acknowledged writes"),
    StatementKind.UNWRITTEN_VALUES: _unwritten_values,
    StatementKind.COUNTERS: _counters,
    StatementKind.WATCHES: _watches,
    StatementKind.LEASES: _leases,
    StatementKind.LINEARIZABILITY: _linearizability,
    StatementKind.HISTORY_TRUNCATED: template(
        "truncated at {saved:,} operations, so the run can't be checked again in full"
    ),
    StatementKind.NOTHING_TO_CHECK: template("nothing to check: the run wrote nothing, and --check-reads was off"),
    StatementKind.CLAIM_LOST: template(
        "the run's claim on its tier is gone: either the cluster lost acknowledged writes, as in a restore from a "
        "snapshot, or somebody removed the run's keys without this version's `clean --force`"
    ),
    StatementKind.CLAIM_EXPIRED: template(
        f"{_KEYS_EXPIRED}: it reports the run's claim as deleted, as it does after Vault's delete_version_after"
    ),
    StatementKind.CLAIM_GONE: template(f"{_KEYS_REMOVED} with `clean --force`"),
    StatementKind.KEYS_EXPIRED: template(f"not checked: {_KEYS_EXPIRED}"),
    StatementKind.TIER_TAKEN: template(f"{_KEYS_REMOVED}: {{by}} took over its tier"),
    StatementKind.KEYS_REMOVED: template(f"not checked: {_KEYS_REMOVED}"),
    StatementKind.REJECTED_WRITES_UNREAD: template("{unread:,} of {of:,} rejected writes could not be checked again"),
    StatementKind.DOWNTIME: _downtime,
    StatementKind.CLIENT_STALL: _client_stall,
    StatementKind.FAILED_REQUESTS: _failed_requests,
    StatementKind.THROTTLED: partial(
        _refused_requests, Cause.THROTTLED, "were throttled, so the run measured the rate limit, not the cluster"
    ),
    StatementKind.DENIED: partial(
        _refused_requests, Cause.DENIED, "were denied: check the credentials, their expiry and permissions"
    ),
    StatementKind.PLUGIN_ERROR: partial(_refused_requests, Cause.PLUGIN_ERROR, "failed in the plug-in"),
    StatementKind.LOCUSTFILE: _locustfile,
}
