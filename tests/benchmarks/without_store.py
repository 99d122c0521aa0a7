"""The program as it is, but that it keeps no runs: what `observer_effect` compares with."""

from confman_tui.__main__ import main
from confman_tui.session.saving.run_saver import RunSaver


def begin_run(*_: object, **__: object) -> None:
    """Make no folder."""


if __name__ == "__main__":
    RunSaver.begin_run = begin_run  # type: ignore[method-assign]
    main()
