"""A demo node's HTTP server, which imitates Confman's API."""
