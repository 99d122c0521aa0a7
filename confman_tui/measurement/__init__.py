"""A run's plan, samples and outcome: plain frozen values, without Locust. Times are seconds since the epoch on the
program's steady clock; latencies are whole microseconds."""
