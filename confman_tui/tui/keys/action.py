"""`Action`: what a key does, and how it is named."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Action:
    """An action that a key triggers. The settings file remaps the key by ``id``; ``section`` is its heading in help."""

    id: str
    key: str
    """Empty for a scenario without a key; the settings file can still give it one."""
    label: str
    """One to three words, for the key bar."""
    help: str
    section: str
    rank: int
    """A narrow key bar drops the action with the highest rank first. From `RARE_RANK` on, it is not shown there."""
    textual_action: str = ""
    """Textual's action string, with its argument if any, where it differs from the id."""
    changes_cluster: bool = False
    """Whether the action writes, injects faults or sets up load, so that a watch does not offer it."""

    @property
    def command(self) -> str:
        """The action string from which Textual finds the app's ``action_…`` method."""
        return self.textual_action or self.id
