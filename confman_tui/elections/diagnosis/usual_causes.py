"""Makes the diagnosis of a loss whose cause nothing shows directly."""

from collections.abc import Iterable

from confman_tui.elections.diagnosis.causes import DiagnosedCause as Cause
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis, Symptom
from confman_tui.elections.diagnosis.strain import Strain


def usual_causes(
    seen: Iterable[Symptom | None], causes: Iterable[Cause], strain: Strain | None = None
) -> ElectionDiagnosis:
    """Return what was ``seen``, with the ``causes`` that fit it and then `Cause.OTHER`. With a ``strain``, the causes
    that a measurement suggests come first."""
    suggested = {} if strain is None else strain.suggested_causes()
    measured = (symptom for symptoms in suggested.values() for symptom in symptoms)
    listed = dict.fromkeys((*suggested, *causes, Cause.OTHER))
    return ElectionDiagnosis(tuple(listed), None, tuple(dict.fromkeys(filter(None, (*seen, *measured)))))
