"""What 0.2.0 changed."""

from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.elections.election import Election
from confman_tui.history.write_verdict import Breach
from confman_tui.results.disruptions import Outage
from confman_tui.results.timeline.incident_text import saved_cause_text
from confman_tui.storage.files.election_files import election_fields, outage_document
from confman_tui.storage.files.formats import from_json
from confman_tui.storage.migrations.chain import Document


def upgrade_result(result: Document) -> None:
    """Take the strict options from the settings of the whole program, list the lost writes, and add the outages."""
    result.setdefault("error_texts", {})
    result.setdefault("per_node", {})
    result.setdefault("redirected", 0)
    result.setdefault("stopped_early", False)
    settings = result.get("settings", {})
    result.setdefault("strict", settings.get("strict", False))
    result.setdefault("strict_reads", settings.get("check_reads") == "strict")
    _list_lost_writes(result)
    if "outages" not in result:
        outages = filter(None, (outage_during(_election_from(saved)) for saved in result["elections"]))
        result["outages"] = [outage_document(outage, NO_NAMES) for outage in outages]


def upgrade_drill(drill: Document) -> None:
    _list_lost_writes(drill)


def _list_lost_writes(checked: Document) -> None:
    """Only the keys of lost writes were saved."""
    verification = checked.get("verification")
    if verification is not None and verification.get("broken") is None:
        verification["broken"] = [{"key": key, "breach": Breach.LOST} for key in verification.get("lost_keys", ())]


def _election_from(saved: Document) -> Election:
    return from_json(election_fields({**saved, "injected_fault": {"at": saved["origin"]}}), Election)


def outage_during(election: Election) -> Outage | None:
    """Write downtime was measured only during elections."""
    downtime_s = election.without_writes_s
    if downtime_s is None:
        return None
    end = election.origin + (election.first_write_s or downtime_s)
    return Outage(
        start=end - downtime_s,
        seconds=downtime_s,
        uncertainty_s=election.write_uncertainty_s,
        fault=election.fault,
        cause="" if election.fault is not None else saved_cause_text(election),
    )
