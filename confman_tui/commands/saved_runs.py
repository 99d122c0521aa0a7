"""``confman-tui runs``: lists, shows, labels and removes saved runs."""

import sys
from collections.abc import Callable, Sequence

from confman_tui.commands.run_listing import (
    list_runs,
    run_details_json,
    run_details_text,
    steps_list_text,
    suite_details_json,
    suite_details_text,
)
from confman_tui.core.errors import EXIT_OK, UsageError
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import counted
from confman_tui.settings import Settings
from confman_tui.settings.command_table import ARGUMENT_USAGE, RUNS, RUNS_ACTIONS
from confman_tui.settings.options import BY_NAME
from confman_tui.settings.setting import PROGRAM
from confman_tui.settings.values import closest, parse_label
from confman_tui.storage.runs.run_store import RunStore, remove_runs


def run_runs(settings: Settings) -> tuple[str, int]:
    """Run a ``runs`` subcommand and return the text for stdout and the exit code. Raises UsageError."""
    verb, *args = settings.words or ("list",)
    commands: dict[str, Callable[..., str]] = {
        "list": _list,
        "show": _show,
        "label": _label,
        "rm": _rm,
        "prune": _prune,
    }
    if verb not in commands:
        close = closest(verb, commands)
        hint = f"did you mean {close}? T" if close else "t"
        raise UsageError(
            f"'{one_line(verb, 40)}' is not a command of {PROGRAM} {RUNS}; {hint}here are {ARGUMENT_USAGE[RUNS]}"
        )
    _check_flags(settings, verb)
    return commands[verb](RunStore(settings.output_dir), settings, args), EXIT_OK


def _check_flags(settings: Settings, action: str) -> None:
    for owner, names in RUNS_ACTIONS.items():
        for name in names:
            is_given = getattr(settings, BY_NAME[name].field) not in (None, (), False)
            if is_given and name not in RUNS_ACTIONS[action]:
                raise UsageError(f"--{name} can't be used with {PROGRAM} {RUNS} {action}; it belongs to {RUNS} {owner}")


def _list(store: RunStore, settings: Settings, args: Sequence[str]) -> str:
    if args:
        raise UsageError(f"{PROGRAM} {RUNS} list takes no arguments; --scenario, --since and --label choose runs")
    return list_runs(store, settings)


def _show(store: RunStore, settings: Settings, args: Sequence[str]) -> str:
    if len(args) != 1:
        raise UsageError(f"{PROGRAM} {RUNS} show takes ID, and nothing else")
    if (suite := store.find_suite(args[0])) is not None:
        if settings.json:
            return suite_details_json(suite)
        return suite_details_text(store, suite, verbose=settings.verbose)
    run = store.find(args[0])
    if settings.json:
        return run_details_json(run)
    steps = [step.manifest for step in store.steps(run)]
    blocks = [run_details_text(run, verbose=settings.verbose)]
    return "\n\n".join([*blocks, steps_list_text(run.manifest, steps)] if steps else blocks)


def _label(store: RunStore, settings: Settings, args: Sequence[str]) -> str:
    if len(args) != 2:
        raise UsageError(f'{PROGRAM} {RUNS} label takes ID and TEXT, such as: label 2026-11-24 "before the fix"')
    try:
        text = parse_label(args[1]) if args[1] else ""
    except ValueError as error:
        raise UsageError(f"the label {error}") from None
    labelled = store.find_suite(args[0]) or store.find(args[0])
    store.set_label(args[0], text)
    return f"{labelled.id} is labelled: {text}" if text else f"{labelled.id} has no label"


def _rm(store: RunStore, settings: Settings, args: Sequence[str]) -> str:
    if not args:
        raise UsageError(f"{PROGRAM} {RUNS} rm takes the ID of each run to remove")
    chosen = store.select_for_removal(args)
    if not _confirm_removal(settings, tuple(one.id for one in chosen)):
        return "nothing is removed"
    return _removed_text(remove_runs(chosen))


def _prune(store: RunStore, settings: Settings, args: Sequence[str]) -> str:
    if args or settings.keep is None:
        raise UsageError(f"{PROGRAM} {RUNS} prune takes --keep N: how many of the newest runs to keep")
    beyond = tuple(one.id for one in store.prunable(settings.keep))
    if not beyond:
        return f"nothing to remove: no more than {settings.keep:,} runs are saved"
    if not _confirm_removal(settings, beyond):
        return "nothing is removed"
    return _removed_text(store.prune(settings.keep))


def _confirm_removal(settings: Settings, ids: Sequence[str]) -> bool:
    """Prompt on a terminal; elsewhere ``--yes`` is required, or UsageError is raised."""
    if settings.yes:
        return True
    if not (sys.stdin.isatty() and sys.stderr.isatty()):
        raise UsageError(
            f"{counted(len(ids), 'run')} would be removed: {_first_ids_text(ids)}; --yes removes without asking"
        )
    sys.stderr.write(f"remove {counted(len(ids), 'run')}: {_first_ids_text(ids)}? [y/N] ")
    sys.stderr.flush()
    return sys.stdin.readline().strip().lower() in ("y", "yes")


def _first_ids_text(ids: Sequence[str], limit: int = 5) -> str:
    more = f" and {len(ids) - limit:,} more" if len(ids) > limit else ""
    return one_line(", ".join(ids[:limit]), 400) + more


def _removed_text(ids: Sequence[str]) -> str:
    return f"{counted(len(ids), 'run')} removed: {_first_ids_text(ids)}"
