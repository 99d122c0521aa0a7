import dataclasses
import gc

import pytest

from confman_tui.core.importing import faster_imports


@pytest.mark.parametrize("slots", [False, True])
def test_a_dataclass_behaves_as_usual(slots):
    with faster_imports():

        @dataclasses.dataclass(frozen=True, slots=slots)
        class Login:
            user: str
            password: str = dataclasses.field(repr=False)

    login = Login("root", "secret")
    assert repr(login) == f"{Login.__qualname__}(user='root')"
    with pytest.raises(dataclasses.FrozenInstanceError):
        login.user = "other"
    with pytest.raises(dataclasses.FrozenInstanceError):
        del login.user
    assert {login} == {Login("root", "secret")}


def test_a_failed_import_leaves_python_unchanged():
    before = dict(vars(dataclasses))
    with pytest.raises(ImportError), faster_imports():
        raise ImportError
    assert vars(dataclasses) == before
    assert gc.isenabled()
