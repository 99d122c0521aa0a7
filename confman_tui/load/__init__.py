"""Generates the load with Locust, on a thread of its own or in workers, and reports metrics every second."""
