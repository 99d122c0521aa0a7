"""What the benchmark sends besides Locust's requests: seed data, the write probe, registers, watches and leases."""
