"""SciPy for the tests that hold this arithmetic to it: imported by the processes that run them, and by no other, since
it takes a second and every process of the suite imports every module of tests."""

from types import ModuleType

import pytest


@pytest.fixture(scope="session")
def stats() -> ModuleType:
    from scipy import stats

    return stats  # type: ignore[no-any-return]
