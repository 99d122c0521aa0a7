"""The widgets that draw graphs and the cluster's timeline."""
