"""Finds the actions that a word in the command palette asks for."""

import re

from confman_tui.tui.keys.action import Action
from confman_tui.tui.keys.feature_actions import FeatureAction
from confman_tui.tui.keys.table import RUN_ACTION_PREFIX

_SCENARIO_WORDS = "run start benchmark bench load test scenario measure"
SYNONYMS = {
    "workload": "preset ycsb custom file mix scenario",
    "suite": "benchmark bench everything defaults start test scenarios",
    "stop": "cancel abort halt end interrupt",
    "skip_warming": "warmup warming cold",
    "rate_down": "slower decrease less fewer remove reduce throttle rps qps",
    "rate_up": "faster increase more add rps qps",
    "tier": "dataset data size seed small large",
    "overrides": "config configure configuration options preferences parameters setup edit concurrency clients "
    "warmup size",
    "put_back": "clean cleanup clear wipe delete restore",
    "series": "curve chart plot results knee",
    "leftovers": "clean cleanup delete",
    "election": "explain explanation cause votes campaign term winner",
    "kill": "crash terminate fail failover election fault",
    "pause": "freeze suspend hang unpause sigcont fault",
    "isolate": "partition network disconnect netsplit firewall fault",
    "partition": "network split netsplit brain disconnect fault",
    "power_cut": "crash outage blackout loss failure fault",
    "fault": "crash kill pause slow delay latency loss failure chaos",
    "revive": "heal recover repair restore fix revive reconnect",
    "members": "status nodes peers cluster alarms quorum hash",
    "retry": "reconnect connect refresh",
    "demo": "local sample example",
    "details": "results summary statistics stats metrics verdict errors histogram open",
    "failures": "errors failed timeout refused response status",
    "compare": "comparison diff change previous before regression",
    "history": "replay playback runs saved past previous results compare diff export html save report check",
    "hold": "pause",
    "graphs": "chart plot switch memory disk heartbeat fsync",
    "percentiles": "p50 p99 tail",
    "zoom_in": "closer",
    "zoom_out": "wider",
    "back": "scroll earlier rewind",
    "forward": "scroll later live",
    "filter": "log logs messages warnings",
    "maximise": "maximize enlarge expand fullscreen bigger",
    "search": "find grep text line",
    "logs": "output stdout stderr",
    "copy": "yank",
    "picture": "export image capture snapshot print",
    "theme": "colour colours color colors appearance mode",
    "help": "manual docs documentation shortcuts keybindings bindings legend glossary about",
    "quit": "exit close leave",
    "replay.pause": "play stop",
    "replay.back": "rewind seek",
    "replay.forward": "skip seek",
    "replay.slower": "slower",
    "replay.faster": "faster",
}
"""By action ID, the words that people type for it and that neither its label nor its help has."""


def _words(text: str) -> list[str]:
    return re.findall(r"[\w/]+", text.casefold())


def _synonyms_of(action: Action) -> str:
    if isinstance(action, FeatureAction):
        return action.search_words
    return _SCENARIO_WORDS if action.id.startswith(RUN_ACTION_PREFIX) else SYNONYMS.get(action.id, "")


def _word_score(typed: str, action: Action) -> float:
    """Rate one typed word: the label counts most, then synonyms, then the help; a whole word more than its start."""

    scores = [0.0]
    for weight, text in ((4.0, action.label), (3.0, _synonyms_of(action)), (2.0, action.help)):
        words = _words(text)
        if typed in words or typed.removesuffix("s") in words:
            scores.append(weight)
        elif any(word.startswith(typed) for word in words):
            scores.append(weight / 2)
    return max(scores)


def match_score(query: str, action: Action) -> float:
    """Return how well the typed words name the action; 0 if none of them does."""
    return sum(_word_score(typed, action) for typed in _words(query) if typed not in ("a", "the", "to", "of"))
