"""``confman-tui status``: one read-only look at a cluster's health. It saves nothing."""

import sys
from collections.abc import Callable
from shutil import get_terminal_size

from confman_tui.cluster.health.model import ClusterHealth, Health
from confman_tui.core.errors import EXIT_UNHEALTHY, ClusterError, Reason
from confman_tui.findings.finding import Finding
from confman_tui.presentation.printed_summary import CommandOutput
from confman_tui.presentation.tables.health_tables import (
    COMMAND_LABEL,
    health_findings_table,
    health_headline,
    health_tone,
    members_table,
)
from confman_tui.presentation.tables.terminal import PLAIN, Terminal
from confman_tui.results.formatting import iso, wrap_for_terminal
from confman_tui.session.cluster_access.connect_errors import ignored_variables_hint, why_no_leader
from confman_tui.session.cluster_access.one_cluster import require_matching_ids
from confman_tui.session.watch.status_polling import poll_until_health_known
from confman_tui.session.watch.status_session import StatusSession
from confman_tui.storage.files.health_json import health_document


async def print_status(session: StatusSession, print_output: Callable[[CommandOutput], None]) -> None:
    """Print the cluster's health, and add a finding unless it is healthy.

    Raises ClusterError if no endpoint reports its status. A node that only throttles or denies the polls does not
    count, since nothing else is known about it. The JSON document is printed even then, but no text: the error replaces
    it. Raises UsageError if a plug-in's IDs don't match.
    """
    settings = session.settings
    cluster = await session.connect()
    health = await poll_until_health_known(session, cluster)
    if session.stop_requested.is_set():
        return
    view = cluster.monitor.view
    if cluster.system.facts.is_plugin:
        require_matching_ids(view, cluster.monitor.view_machine.latest_polls)
    responds = any(member.evidence.responds and not member.evidence.refuses_polls for member in health.members)
    about = {"system": cluster.found.title if responds else None, "cluster_id": view.membership.cluster_id or None}
    width = get_terminal_size().columns if sys.stdout.isatty() else sys.maxsize
    document = {"at": iso(health.at), **about, **health_document(health)}

    def text(terminal: Terminal = PLAIN) -> str:
        return status_text(health, width, terminal) if responds else ""

    print_output(CommandOutput(lambda: document, text, on_terminal=text))
    if not responds:
        more = await why_no_leader(settings, cluster.system, view) + ignored_variables_hint(settings)
        raise ClusterError(f"no endpoint reports its status: {cluster.monitor.describe_cluster_state()}{more}")
    if health.state is not Health.HEALTHY:
        session.findings.append(Finding.of_reason(EXIT_UNHEALTHY, Reason.UNHEALTHY, health_headline(health)))


def status_text(health: ClusterHealth, width: int, terminal: Terminal = PLAIN) -> str:
    table = health_findings_table(health)
    findings = [
        # a command is not wrapped, so that it can be pasted
        f"    {text}"
        if severity == COMMAND_LABEL
        else terminal.paint(wrap_for_terminal(f"{severity}: {text}", min(width, 100)), tone)
        for (severity, text), tone in zip(table.rows, table.tones, strict=True)
    ]
    headline = terminal.paint(health_headline(health, with_cause=True), health_tone(health))
    return "\n\n".join(filter(None, (headline, members_table(health).text(width, terminal), "\n".join(findings))))
