"""The interface through which the cluster's `Monitor` tells the session what it observes."""

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.cluster.downtime.write_stream import WriteActivity
from confman_tui.cluster.states import ClusterView, Fact, Poll
from confman_tui.cluster.unobserved import Unobserved


class ChangeListener:
    """Receives each new view of the cluster and each single change (`Fact`) before the front ends do. Called on the
    monitor's loop; must return at once. This base class ignores them."""

    def on_view(self, view: ClusterView) -> None:
        pass

    def on_fact(self, fact: Fact) -> None:
        pass

    def on_unobserved(self, interval: Unobserved) -> None:
        pass

    def on_scrape(self, scrape: NodeScrape) -> None:
        pass

    def on_poll(self, poll: Poll) -> None:
        """Handle a poll, after all its changes were reported."""

    def on_writes(self, drained: WriteActivity) -> None:
        """Handle the writes that have finished since the last call; called several times a second."""

    def on_conclusion(self) -> None:
        """Report whatever was still waiting for more evidence, because a result is about to be built."""
