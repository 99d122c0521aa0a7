"""The link faults of a local cluster whose nodes' traffic passes the relay."""

from confman_tui.core.errors import EXIT_INCONCLUSIVE, ExitReason, UsageError
from confman_tui.core.link_impairment import Impair
from confman_tui.core.supervision import ChildError, report_unexpected
from confman_tui.faults.control import EndedNode, FaultRefusedError
from confman_tui.launch.data_folder import DataFolder
from confman_tui.launch.links.link_states import RelayPlan
from confman_tui.launch.links.relayed_links import RelayedLinks
from confman_tui.launch.node_process import NodeProcess
from confman_tui.launch.process_cluster import ProcessCluster
from confman_tui.launch.process_tree import program_with_hidden_sockets


class RelayedCluster(ProcessCluster):
    """Runs the relay beside the nodes if `_uses_relay`. Subclasses implement `_relay_plan`."""

    _uses_relay = False
    _rtt_ms = 0
    _links: RelayedLinks | None = None
    _relay_end_reported = False

    def _relay_plan(self) -> RelayPlan:
        raise NotImplementedError

    def _before_first_start(self, folder: DataFolder) -> None:
        if self._uses_relay:
            names = [node.name for node in self._nodes.values()]
            try:
                self._links = RelayedLinks(folder.path, names, self._relay_plan(), self._rtt_ms / 1000)
            except (OSError, FaultRefusedError) as error:
                raise UsageError(f"The {self.title} can't be started: {error}.") from None

    def _tell_relay_of_start(self, node: NodeProcess, process_group: int) -> None:
        try:
            if self._links is not None:
                self._links.on_start(node.name, process_group)
        except FaultRefusedError as error:
            raise UsageError(f"{node.name} can't be started: {error}.") from None

    def _close_relay(self) -> None:
        if self._links is not None:
            self._links.close()
            self._links = None

    def _note_exits(self) -> list[EndedNode]:
        """End the session if the relay has exited. That cuts all links, for which the nodes are not to blame."""
        if self._links is not None and self._links.relay.poll() is not None and not self._relay_end_reported:
            self._relay_end_reported = True
            status = self._links.relay.exit_status_text()
            text = f"the nodes are cut off because our relay between them has ended ({status}); start the program again"
            report_unexpected(ChildError(text, "", ExitReason(EXIT_INCONCLUSIVE, text)))
        return super()._note_exits()

    def is_relay_stopped(self) -> bool:
        links = self._links
        return links is not None and links.is_stopped()

    def check_links(self, *nodes: str) -> None:
        self._links_that_carry(*nodes)

    def isolate(self, node: str) -> None:
        """Hold back all traffic between the node and its peers until `heal`; the node still serves clients."""
        with self._lock:
            self._running_process(node)
            self._links_that_carry(node).cut(self._find_node(node).name, (one.name for one in self._nodes.values()))
            self._find_node(node).isolated = True

    def partition(self, node: str, peer: str) -> None:
        with self._lock:
            self._running_process(node)
            self._links_that_carry(node, peer).cut(self._find_node(node).name, [self._find_node(peer).name])
            self._find_node(node).impaired = True

    def impair(self, node: str, impairment: Impair) -> None:
        """Delay all bytes from the node to the others."""
        if impairment.drops_messages:
            raise FaultRefusedError("a relay of byte streams can't drop single messages")
        with self._lock:
            self._running_process(node)
            self._links_that_carry(node).slow(self._find_node(node).name, impairment.delay_s)
            self._find_node(node).impaired = True

    def heal(self, node: str) -> None:
        """End the node's link faults, and deliver the buffered bytes."""
        with self._lock:
            found = self._find_node(node)
            if self._links is not None:
                self._links.heal(found.name)
            found.isolated = found.impaired = False

    def _links_that_carry(self, *nodes: str) -> RelayedLinks:
        """Raise FaultRefusedError unless the relay has seen peer traffic of all these nodes. A fault would otherwise
        change nothing, and the cluster would seem to have survived it."""
        with self._lock:
            self._refuse_if_only_node(nodes[0])
            if self._links is None:
                raise FaultRefusedError(f"a link fault needs a relay, and this {self.title} was started without one")
            for node in nodes:
                if not self._links.carries_traffic_of(self._find_node(node).name):
                    raise FaultRefusedError(self._why_no_traffic(node))
            return self._links

    def _why_no_traffic(self, node: str) -> str:
        if any(entrance.caller is None for entrance in self._relay_plan().entrances):
            hidden = (program_with_hidden_sockets(each.folder, each.group) for each in self._nodes.values())
            if program := next(filter(None, hidden), ""):
                return (
                    f"the links of {node} can't be cut or slowed, because the relay has no permission to see the "
                    f"sockets of {program}, as happens if a program has a file capability (see getcap) or is setuid: "
                    "launch a plain copy of it, made with cp"
                )
        return (
            f"no traffic between {node} and its peers has passed the relay, so its links can't be cut or "
            "slowed: each node must advertise its {relay:NAME} port, or call its peers through {proxy}"
        )
