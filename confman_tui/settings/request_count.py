"""What ``--count`` can't be combined with, since something else would decide how many requests are sent."""

from confman_tui.core.errors import UsageError
from confman_tui.settings.faults.schedule import RandomFaults, ScheduleError, ends_the_run, parse
from confman_tui.settings.sources.origins import SettingsDraft


def resolve_count(draft: SettingsDraft) -> None:
    """Raise UsageError if the flag conflicts with another setting. A count from a source of lower precedence than the
    other's was meant for other runs, and is dropped. Any remaining conflict is refused by the run that has it."""
    if draft.settings.count is None:
        return
    if not draft.settings.takes("count"):
        draft.set_value("count", None)
        return
    for name, why in _conflicts(draft).items():
        if draft.given_as_flag("count"):
            raise UsageError(f"--count does not apply {why}; leave one of the two out")
        if draft.rank(name) > draft.rank("count"):
            draft.use_default("count", draft.rank(name), f"it does not apply with {draft.source_label(name)}")
            return


def _conflicts(draft: SettingsDraft) -> dict[str, str]:
    """Return the reason for each conflicting setting, by its name."""
    settings = draft.settings
    conflicts = {}
    if any(scenario.name in settings.scenario_names for scenario in settings.locustfile_scenarios):
        conflicts["locustfile"] = "to a locustfile, which decides itself what it sends"
    if settings.as_trial:
        conflicts["as-trial"] = "with --as-trial, whose faults and checks end the run"
    if why := conflict_with_faults(settings.faults):
        conflicts["faults"] = why
    if settings.stepped_parameters and draft.given_as_flag("step"):
        conflicts["step"] = "with --step, which gives each step a length in time"
    return conflicts


def conflict_with_faults(schedule_text: str | None) -> str:
    """Return the end of a sentence on why a count does not apply with this ``--faults``; empty if it does."""
    if schedule_text is None:
        return ""
    try:
        faults = parse(schedule_text)
    except ScheduleError:  # which has a message of its own
        return ""
    if isinstance(faults, RandomFaults):
        return "with random faults, which are spread over a run of known length"
    if ends_the_run(faults):
        return "with a fault schedule that ends the run with 'end'"
    return ""
