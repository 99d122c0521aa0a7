"""What to tell a user whose launched cluster has no relay."""


def missing_relay_text(system: str, launch_file: str = "the launch file") -> str:
    """Return what a link fault needs on a launch without a relay, worded to follow "needs"."""
    if not can_use_relay(system):
        return f"a relay, which {system.title()} can't use"
    return f"a relay: use {{relay:NAME}} or {{proxy}} in {launch_file}"


def can_use_relay(system: str) -> bool:
    """Return False for Consul, which advertises the ports that it listens on, and calls its peers through no proxy."""
    return system != "consul"
