"""Writes the evidence of a loss in a few words."""

from dataclasses import replace

from confman_tui.elections.diagnosis.first_signs import diagnose
from confman_tui.elections.events import ElectionEvent, ElectionEventKind, EventSource
from confman_tui.elections.evidence.recorded import Loss, PolledChange, Quantity, Reading, RecordedEvidence, Standing

TIMEOUTS_S = {"confman": 3.0, "etcd": 2.0, "consul": 10.0, "vault": 10.0, "store": 2.0}


def evidence(polls, system="etcd", *, logged=(), readings=(), nodes="abc", until_s=30.0, **fields):
    """``a`` has led term 2 for long. ``polls`` is like ``0.1 a down; 1.5 b leads 3; 1.5 c follows 3 b``, and Vault's
    have no terms. ``fields`` are those of the `Loss` or of the evidence."""
    term = None if system == "vault" else 2
    changes = [PolledChange(-60.0, "a", Standing.LEADS, term)]
    changes += [PolledChange(-60.0, node, Standing.FOLLOWS, term, "a") for node in nodes[1:]]
    for at_s, node, standing, *rest in map(str.split, filter(str.strip, polls.split(";"))):
        reported = next((int(word) for word in rest if word.isdigit() and term), None)
        leader = next((word for word in rest if word in nodes), None)
        changes.append(PolledChange(float(at_s), node, Standing(standing), reported, leader, "removed" not in rest))
    of_loss = {name: fields.pop(name) for name in Loss.__slots__ if name in fields}
    whole = RecordedEvidence(
        loss=Loss(1_000.0, "a", term, **of_loss),
        system=system,
        longest_timeout_s=TIMEOUTS_S[system],
        voters=tuple(nodes),
        voter_count=len(nodes),
        until_s=until_s,
        polls=tuple(sorted(changes, key=lambda change: change.at_s)),
        logged=tuple(sorted(logged, key=lambda event: event.at_s)),
        readings=tuple(readings),
    )
    return replace(whole, **fields)


def causes(*args, **fields):
    return " ".join(diagnose(evidence(*args, **fields)).causes)


def line(at_s, node, kind, term=None, **fields):
    return ElectionEvent(at_s, node, ElectionEventKind(kind), EventSource.LOG, term, **fields)


def reading(quantity, until_s, value, node="a", usual=0.002, seconds=1.0):
    return Reading(Quantity(quantity), node, until_s - seconds, until_s, value, value, usual)


def cpu(*cores, first_s=0.0, usual=0.1):
    """Return the leader's samples, of which the first ends at ``first_s``, on a machine with little else to do."""
    return [
        reading(quantity, first_s + second, value, usual=usual)
        for second, used in enumerate(cores)
        for quantity, value in (("cpu", used), ("machine_cpu", used / 4))
    ]
