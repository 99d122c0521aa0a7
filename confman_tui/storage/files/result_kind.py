"""`ResultFiles`: how a kind of result is saved and loaded."""

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, ClassVar

from confman_tui.results.manifest import Manifest
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.settings import Settings


class ResultFiles[Parent: ParentResult](ABC):
    """The files that a result has beside those of its runs. Reading and saving raise ResultsError."""

    json_key: ClassVar[str]
    """Its key in ``runs show --json``."""
    suffixes: ClassVar[tuple[str, ...]]
    """The name of the file that `read` takes ends with one of these."""

    @abstractmethod
    def read(self, path: Path, run_in_folder: ScenarioResult | None) -> Parent:
        """``run_in_folder`` is the run that was saved beside the file, if there is one that can be read."""

    @abstractmethod
    def paths(self, result: Parent, settings: Settings) -> Sequence[Path]:
        """Return the files that `save` writes at the top of the output folder."""

    @abstractmethod
    def save(self, result: Parent, settings: Settings, cluster: Mapping[str, Any], folder: Path | None) -> Parent:
        """Write the files to the run's ``folder`` or else to the output folder. Return the result as it is then shown,
        which may name them."""

    @abstractmethod
    def manifest_fields(self, result: Parent, manifest: Manifest) -> dict[str, Any]:
        """Return the fields of its manifest that change now that it has ended, by name."""

    @abstractmethod
    def shown_document(self, result: Parent, path: Path) -> dict[str, Any]:
        """Return what ``runs show --json`` prints of the result that was read from ``path``."""

    @abstractmethod
    def printed_document(self, result: Parent, cluster: Mapping[str, Any], tier: str) -> dict[str, Any]:
        """Return what its command prints of it with ``--json``."""
