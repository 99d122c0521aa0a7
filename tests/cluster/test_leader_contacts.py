"""A leader's report on its followers counts only while it is current."""

from collections import defaultdict
from dataclasses import replace

import pytest

from confman_tui.cluster.health.leader_contacts import LeaderContacts
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.core.silence import MAX_EVIDENCE_AGE_S
from confman_tui.systems.members import ContactReport, LeaderContact
from tests.support.health import URLS, view_of

FOLLOWERS = set(URLS[1:3])
REPORTED_AT = 110.0


@pytest.mark.parametrize(
    ("age_s", "leader_since", "unconfirmed"),
    [
        (MAX_EVIDENCE_AGE_S - 0.1, 100.0, set()),
        (MAX_EVIDENCE_AGE_S + 0.1, 100.0, FOLLOWERS),
        (1.0, REPORTED_AT + 0.5, FOLLOWERS),
    ],
    ids=["current", "too old", "of an earlier leader"],
)
def test_only_a_current_report_confirms_the_followers(age_s, leader_since, unconfirmed):
    contacts = LeaderContacts(is_offered=True)
    contacts.record(ContactReport(REPORTED_AT, tuple(LeaderContact(url, endpoint=url) for url in FOLLOWERS)))
    view = replace(view_of("Lff", at=100.0), at=REPORTED_AT + age_s, leader_since=leader_since)
    assert contacts.reachability(view, defaultdict(EndpointReports)).unconfirmed == unconfirmed
