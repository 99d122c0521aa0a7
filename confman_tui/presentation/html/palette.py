"""The colours of a report's pictures, which are readable on its light and its dark background.

A hue has one meaning in all pictures: red is a failure, amber is waiting or a doubtful state, green is leadership, blue
is successful requests, violet is latency, and grey is neutral. Roles share a shade only if they are the same thing.
"""

from __future__ import annotations

GRID_COLOUR = "#7f8a9938"
GREY = "#7b8694"

FAILURES = {
    "gap no-writes": "#d2463c",
    "violation": "#e0202a",
    "no-leader": "#cf7d75",
    "state-refused": "#a3262c",
    "state-silent": "#a8325f",
    "cut-off": "#9a4a37",
    "state-not_confman": "#93384a",
    "state-wrong": "#b04048",
    "cause-refused": "#f0642d",
    "cause-reset": "#c2185b",
    "cause-timeout": "#f27ba0",
    "cause-no_leader": "#b53310",
    "cause-not_replicated": "#f5254f",
    "cause-redirected_again": "#e8967a",
    "cause-redirected_away": "#b5654d",
    "cause-wrong_answer": "#cc0a1e",
    "cause-too_large": "#c76585",
    "cause-out_of_files": "#a85560",
    "cause-this_machine": "#d98c96",
    "cause-error_status": "#fa6b6b",
    "cause-other": "#9e4f4a",
    "cause-throttled": "#d67447",
    "cause-denied": "#ec408a",
    "cause-plugin_error": "#c43d55",
}
WAITING = {
    "stall": "#c07516",
    "election": "#d99a00",
    "state-not_ready": "#a66a00",
    "state-follower_of_dead": "#e8a02870",
    "state-former_leader": "#8a5a12",
    "state-stale_leader": "#945200",
    "state-throttled": "#a87c3c",
    "state-denied": "#80602e",
    "candidate": "#ad7518",
}
LEADERSHIP = {
    "state-leader": "#00795c",
    "state-elected": "#4f9470",
    "node-0": "#1b7f4b",
    "node-1": "#4a8a2a",
    "node-2": "#27663a",
    "node-3": "#128f6e",
    "node-4": "#3b7023",
    "node-5": "#2f9147",
    "node-6": "#2c6b58",
    "node-7": "#558548",
    "node-8": "#0f7a22",
    "node-other": "#41785a",
}
SUCCESSES = {
    "writes": "#2b7fc3",
    "reads": "#18aec7",
    "ok all": "#3d6fb0",
    "after": "#1a8fe3",
}
LATENCIES = {
    "p50": "#9c9cf0",
    "p95": "#6252e0",
    "p99": "#b23fd1",
    "p99.9": "#7f4a9e",
    "max": "#a884bd",
    "uncorrected": "#a678e0",
    "member-0": "#5566f0",
    "member-1": "#d070e0",
    "member-2": "#7a4aa8",
    "member-3": "#8f9fe0",
    "member-4": "#a030a8",
    "member-5": "#9a5cf5",
    "member-6": "#5a5fa0",
    "member-7": "#bf94d9",
    "member-8": "#96629c",
}
NEUTRAL = {
    "fault": "#808080",
    "asked": "#6a7380",
    "knee": "#85807a",
    "fit": "#9a948c",
    "before": "#8d97a5",
    "context": "#88909a",
    "warmup": "#a09a94",
    "no-load": "#93a4b3",
    "not-observed": "#666666",
    "term-0": "#5b6675",
    "term-1": "#7a8595",
    "phase-detection": "#7d7873",
    "phase-voting": "#55585e",
    "phase-election": "#6b6661",
    "phase-first_write": "#6f8594",
    "state-follower": "#7f8a9940",
    "state-learner": "#7f8a9968",
    "state-proxy": "#998f7f58",
    "state-removed": "#998f7f28",
    "state-unknown": "#7f8a9918",
}
COLOUR_BY_ROLE = {
    role: shade
    for hue in (FAILURES, WAITING, LEADERSHIP, SUCCESSES, LATENCIES, NEUTRAL)
    for roles, shade in hue.items()
    for role in roles.split()
}


def is_translucent(shade: str) -> bool:
    """Return whether the page shows through, so that a label on it needs the page's text colour instead of white."""
    return len(shade) == len("#rrggbbaa")
