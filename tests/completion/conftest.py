import pytest

from confman_tui.core.paths import MANIFEST_NAME, RUNS_FOLDER


@pytest.fixture
def home(tmp_path, monkeypatch):
    """An empty working folder, with the settings file at ``config/confman-tui/config.toml``."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    (tmp_path / "config/confman-tui").mkdir(parents=True)
    return tmp_path


@pytest.fixture
def add_run(home):
    def add(run_id, output_dir="results"):
        folder = home / output_dir / RUNS_FOLDER / run_id
        folder.mkdir(parents=True)
        (folder / MANIFEST_NAME).touch()

    return add
