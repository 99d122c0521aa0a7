"""Says what must be added to the command that repeats a run."""

from collections.abc import Iterable

from confman_tui.core.secret import HIDDEN
from confman_tui.core.text.numbers import name_list
from confman_tui.settings.repeat_needs import RepeatNeed

_TEXTS = {
    RepeatNeed.ALLOW_FAULTS: "add --allow-faults, which takes the place of your confirmations",
    RepeatNeed.RESTART_CMD: "add --restart-cmd with a command that starts a node again",
    RepeatNeed.YES: "add --yes to confirm what it will do",
    RepeatNeed.LOCUST_ARGUMENTS: "add your arguments after --, which are not saved since they may be secret",
    RepeatNeed.API_KEY: "it needs your key or token, in CONFMAN_BENCH_API_KEY",
    RepeatNeed.PASSWORD: "it needs the password, in CONFMAN_BENCH_PASSWORD",
    RepeatNeed.HIDDEN_VALUES: f"put your secrets in the place of {HIDDEN}",
    RepeatNeed.FAULTS_BY_KEY: "it leaves out the faults that you caused with keys",
    RepeatNeed.USERS_BY_KEY: "it leaves out your changes of the number of users",
}


def repeat_notes(needs: Iterable[RepeatNeed]) -> tuple[str, ...]:
    distinct = list(dict.fromkeys(needs))
    notes = [_TEXTS[need] for need in distinct if need in _TEXTS]
    if flags := ["--" + need.replace("_", "-") for need in distinct if need not in _TEXTS]:
        notes.insert(0, f"add your {name_list(flags)}: commands are not saved, since they may have a secret")
    return tuple(notes)
