"""The history of the nodes' metrics, and the Prometheus endpoint of the `watch` command."""
