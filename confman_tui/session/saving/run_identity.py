"""What tells a run from others in the run history: its name and its saved parameters."""

from typing import Any

from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.options.run_parameters import SAVED_PARAMETERS
from confman_tui.settings.scenarios import Routing, Target, name_with_users


def name_of_run(plan: RunPlan) -> str:
    # the number of users of an open loop follows from its rate, so it is not part of the name
    return name_with_users(plan.scenario, plan.users) if plan.rate is None else plan.scenario


def saved_parameters_of(plan: RunPlan) -> dict[str, Any]:
    """Return a run's saved parameters by name, with None for those that have no effect on this run."""
    return {name: getattr(plan, name) for name in SAVED_PARAMETERS} | {
        "payload_bytes": plan.value_bytes or None,
        "payload_kind": plan.payload_kind if plan.write_share > 0 else None,
        "reads": plan.reads if plan.target is Target.ANY else None,
        "writes": plan.writes_to if plan.write_share > 0 else None,
        "keepalive_s": None if plan.routing is Routing.HEALTHY else plan.keepalive_s,
    }
