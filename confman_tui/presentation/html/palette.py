"""The colours of a report's pictures, which are readable on its light and its dark background.

The entries of one legend differ in colour, also for red-green colour blindness, and in a dash pattern, marker or
texture (`shapes.py`). Green and blue never mean a failure. In each group, the frequent roles come first, and are the
furthest apart.
"""

GRID_COLOUR = "#7f8a9938"
GREY = "#7b8694"

CAUSES = {
    "cause-refused": "#ff6a1a",
    "cause-reset": "#e879ba",
    "cause-timeout": "#7b4bcd",
    "cause-no_leader": "#9f284e",
    "cause-not_replicated": "#bba959",
    "cause-error_status": "#7d5227",
    "cause-redirected_again": "#b190ef",
    "cause-other": "#907663",
    "cause-throttled": "#db9071",
    "cause-redirected_away": "#8c4c8c",
    "cause-wrong_answer": "#e71f58",
    "cause-too_large": "#a12eef",
    "cause-out_of_files": "#da7884",
    "cause-this_machine": "#89742c",
    "cause-denied": "#d235b4",
    "cause-plugin_error": "#b03d0b",
}
STATES = {
    "state-refused": "#9a3345",
    "state-follower_of_dead": "#e8a02870",
    "no-writes": "#dc4543",
    "stall": "#a86f00",
    "state-silent": "#904cc3",
    "no-leader": "#e389a7",
    "state-not_ready": "#afab6e",
    "candidate": "#b49000",
    "not-observed": "#576374",
    "cut-off": "#605999",
    "state-elected": "#0db8cd",
    "state-former_leader": "#4858db",
    "state-stale_leader": "#c04689",
    "state-throttled": "#97a331",
    "state-denied": "#c263ff",
    "state-wrong": "#f64cb0",
    "state-not_confman": "#3d5c9b",
    "state-learner": "#1a32fc67",
    "state-proxy": "#51fa192c",
    "state-removed": "#c73cd16d",
    "state-unknown": "#9718e930",
    "state-server_error": "#e85471",
}
"""What lanes show besides a leader and a follower."""
MEMBERS = {
    "member-0": "#3982e0",
    "member-1": "#e18c13",
    "member-2": "#39b196",
    "member-3": "#b71051",
    "member-4": "#503cd1",
    "member-5": "#81611e",
    "member-6": "#5ab2e3",
    "member-7": "#d071c0",
    "member-8": "#70787f",
}
PHASES = {
    "phase-0": "#626366",
    "phase-1": "#6e4fce",
    "phase-2": "#30b2d9",
    "phase-3": "#a2904f",
    "phase-4": "#a3599b",
}
COLOUR_BY_ROLE = {
    **CAUSES,
    **STATES,
    **MEMBERS,
    **PHASES,
    "state-leader": "#079774",
    "state-follower": "#7f8a9940",
    "gap": "#dc4543",
    "violation": "#e0202a",
    "election": "#3c6abd",
    "writes": "#1bb69c",
    "reads": "#5392cd",
    "lane-writes": "#5392cd",  # in an election's lanes, green is the leader
    "ok": "#5392cd",
    "all": "#5392cd",
    "after": "#1a8fe3",
    "p50": "#3c6abd",
    "p95": "#31ac8e",
    "p99": "#d962f7",
    "p99.9": "#a86f00",
    "max": "#666a78",
    "uncorrected": "#a63cd6",
    "fault": "#808080",
    "asked": "#616871",
    "knee": "#85807a",
    "fit": "#9a948c",
    "before": "#a39a8d",
    "context": "#88909a",
    "warmup": "#a09a94",
    "no-load": "#5ab2e3",
    "noise": "#7f8a9933",
    "change-plain": GREY,
    "change-good": "#079774",
    "change-bad": "#dc4543",
    "change-warn": "#ad880b",
    "term-0": "#5b6675",
    "term-1": "#7a8595",
}


def is_translucent(shade: str) -> bool:
    """Return whether the page shows through the colour."""
    return len(shade) == len("#rrggbbaa")


def ink_on(shade: str) -> str | None:
    """Return the colour of a label on this one; None for the page's text colour."""
    if is_translucent(shade):
        return None
    return "#000000" if _brightness(shade) > 130 else "#ffffff"


def hatching_on(shade: str) -> str:
    """Return the colour of a texture's lines, with which a dark colour stays dark and a light one light."""
    if is_translucent(shade):
        return shade[: len("#rrggbb")]
    return "#000000" if _brightness(shade) < 105 else "#ffffff"


def _brightness(shade: str) -> float:
    """Return the luma, from 0 to 255."""
    red, green, blue = bytes.fromhex(shade[1:])
    return 0.3 * red + 0.59 * green + 0.11 * blue
