"""The benchmark's keys on a cluster: reserving, seeding and removing them."""
