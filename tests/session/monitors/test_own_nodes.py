"""Which log command is run for which node, what is said of it, and what of a log may be saved."""

import re
from types import SimpleNamespace

import pytest

from confman_tui.cluster.membership import Membership
from confman_tui.cluster.node_logs import LogSource, LogState, NodeLogLine
from confman_tui.core.errors import UsageError
from confman_tui.core.text.log_lines import LogLevel
from confman_tui.elections.events import ElectionEventKind, LoggedEvent, RaftLibrary
from confman_tui.elections.text.of_events import hidden_votes_text
from confman_tui.observer.logs.log_command import CommandTrouble
from confman_tui.observer.node_reader import EventsRead, NodeReading, ReaderCommand, SourcesRead
from confman_tui.observer.on_loop import TaskAsChild
from confman_tui.printing.watch_lines import json_lines_of
from confman_tui.session.cluster_access.other_endpoints import with_endpoints
from confman_tui.session.events import LogSourcesChanged, NoticeGiven, UnsavedLinesRead
from confman_tui.session.monitors.election_records import ElectionRecords
from confman_tui.session.monitors.own_nodes import OwnNodeMonitor
from confman_tui.settings import resolve
from tests.support.observed_election import NAMES, NODES, ORIGIN, A, B, C, ObservedElection


def settings_of(flags, file=None):
    return resolve("bench", flags, {}, file).settings


class Monitored:
    """A monitor whose reader sends ``replies`` at its first reading."""

    def __init__(self, flags, *replies, nodes=NODES, name="n"):
        self.events = []
        self.commands = {}
        self._replies = replies
        self.monitor = OwnNodeMonitor(
            settings_of(flags), "etcd", lambda node: name, self.events.append, lambda: 1.0, self._start_reader
        )
        self.monitor.start(SimpleNamespace(membership=Membership.assumed(nodes), responding=nodes), NODES)

    def _start_reader(self, module):
        async def read(inbox, send_back):
            while (message := await inbox.get()) is not None:
                if isinstance(message, ReaderCommand) and message.request:
                    self.commands = message.log_commands
                    for reply in (*self._replies, NodeReading(1.0, (), (), 0, message.request)):
                        send_back(reply)

        return TaskAsChild(read)

    async def read(self):
        await self.monitor.reader.read_now()
        await self.monitor.stop()
        return self

    def of_type(self, kind):
        return [event for event in self.events if isinstance(event, kind)]

    @property
    def states(self):
        return [source.state for source in self.of_type(LogSourcesChanged)[-1].sources]


async def test_no_reader_is_started_without_a_command_or_a_local_node():
    monitored = await Monitored({}).read()
    assert not monitored.monitor.reader.was_started
    assert monitored.states == [LogState.NO_PROCESS] * 3


async def test_each_node_gets_its_own_command():
    monitored = await Monitored({"log-cmd": "ssh {host} 'tail -f {port}.log' n{number}"}).read()
    assert monitored.commands[B] == ("ssh", "127.0.0.1", "tail -f 6200.log", "n2")
    assert (monitored.states, monitored.of_type(NoticeGiven)) == ([LogState.COMMAND] * 3, [])


@pytest.mark.parametrize(
    ("command", "name", "state"),
    [
        ("ssh {host} journalctl -f", "n", LogState.SAME_COMMAND),
        ("docker logs {name}{port}", "n; reboot", LogState.NO_PLACEHOLDER_VALUE),
        ("docker logs {member}", "n", LogState.NO_PLACEHOLDER_VALUE),
    ],
)
async def test_a_command_that_does_not_safely_name_one_node_is_not_run(command, name, state):
    monitored = await Monitored({"log-cmd": command}, name=name).read()
    assert not monitored.monitor.reader.was_started
    assert (monitored.states, len(monitored.of_type(NoticeGiven))) == ([state] * 3, 1)


async def test_a_discovered_node_has_no_number():
    monitored = await Monitored({"log-cmd": "docker logs etcd{number}"}, nodes=(*NODES, "http://127.0.0.1:1")).read()
    assert list(monitored.commands) == [A, B, C]


async def test_troubles_are_reported_once_each_without_a_secret_or_an_exit_code():
    troubles = [CommandTrouble(node, exit_code=1) for node in NODES] + [CommandTrouble(A, floods=True)] * 2
    flags = {"log-cmd": "fetch --password hunter22 {port}"}
    monitored = await Monitored(flags, SourcesRead((), tuple(troubles))).read()
    notices = monitored.of_type(NoticeGiven)
    assert [notice.calls_for for notice in notices] == [0, 0]
    assert "fetch --password" in notices[0].text
    assert "hunter22" not in notices[0].text


@pytest.mark.parametrize(("mode", "may_be_saved"), [("events", False), ("save", True)])
async def test_only_the_event_for_the_dashboard_has_a_lines_text(mode, may_be_saved):
    line = NodeLogLine(1.0, A, LogLevel.ERROR, "a secret", marked=True)
    logged = LoggedEvent(1.0, A, ElectionEventKind.WIN, RaftLibrary.ETCD, line.text)
    replies = (EventsRead((logged,)), NodeReading(1.0, (), (line,), 0, 0))
    monitored = await Monitored({"log-cmd": "cat {port}", "logs": mode}, *replies).read()
    others = [event for event in monitored.events if not isinstance(event, UnsavedLinesRead)]
    assert "a secret" in repr(monitored.events)
    assert ("a secret" in repr(others)) == may_be_saved


def test_an_election_records_whose_log_it_lacks_and_keeps_that_nodes_counters():
    seen = ObservedElection()
    seen.sources.set_log_sources([LogSource(B, LogState.FILE), LogSource(C, LogState.NO_FILE)], ORIGIN - 50)
    seen.log_win(1.0)
    seen.scrape(1.0, B, to_candidate=1)
    seen.scrape(1.0, C, to_candidate=1)
    election = seen.election(1.1)
    assert [event.node for event in election.events if event.source == "metrics"] == [C]
    assert "No log of c: the output does not go to a file" in hidden_votes_text(election, NAMES)


def test_a_watch_prints_an_election_again_when_its_lines_arrive_late():
    seen = ObservedElection()
    records = ElectionRecords(seen.sources)
    seen.log_win(1.0)
    reported = seen.election(1.1)
    seen.log(1.0, C, "vote", 3, peer=B)
    (update,) = records.updates([reported], None, (), ORIGIN + 2)
    (line,) = json_lines_of(update, ORIGIN + 2)
    assert "vote" in [event["kind"] for event in line["events"]]


@pytest.mark.parametrize(
    ("flags", "cause"),
    [
        ({"log-cmd": "journalctl -f"}, "must say which node is meant"),
        ({"log-cmd": "ssh {host} 'journalctl"}, "never closed"),
        ({"log-cmd": "ssh {host} kill -s {signal}"}, "has no {signal}"),
        ({"log-cmd": "cat {port}", "logs": "off"}, "needs --logs events or save"),
        ({"log-cmd": "cat {port}", "demo": True}, "for nodes of your own"),
        ({"logs": "all"}, "events"),
    ],
)
def test_bad_flags_are_refused(flags, cause):
    with pytest.raises(UsageError, match=re.escape(cause)):
        settings_of(flags)


def test_the_command_belongs_to_its_endpoints(tmp_path):
    file = tmp_path / "config.toml"
    file.write_text('nodes = "a:1"\nlog-cmd = "ssh {host} cat"\n[contexts.other]\nnodes = "b:1"\n')
    own = settings_of({}, file)
    assert own.log_cmd is not None
    assert settings_of({"context": "other"}, file).log_cmd is None
    assert with_endpoints(own, "b:1").log_cmd is None
