"""Sends requests to a cluster's nodes: addresses, TLS, transports, redirects and login."""
