"""Logins of the asyncio clients and of the polls. `confman_tui.clients.policy` decides when one is needed."""
