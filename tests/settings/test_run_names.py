import pytest

from confman_tui.settings.scenarios import distinct_run_names


@pytest.mark.parametrize(
    ("names", "scenarios", "expected"),
    [
        (["write-4u", "write-4u"], ["write-1u", "write-10u"], ["write-4u (write-1u)", "write-4u (write-10u)"]),
        (["write-10u", "write-10u"], ["write-1u", "write-10u"], ["write-10u (write-1u)", "write-10u"]),
        (["write-4u", "write-4u"], ["write-1u", "write-1u"], ["write-4u", "write-4u"]),
        (["write-4u", "read-4u"], ["write-1u", "read-1u"], ["write-4u", "read-4u"]),
    ],
)
def test_a_name_gets_its_scenario_only_if_another_scenario_has_it_too(names, scenarios, expected):
    assert distinct_run_names(names, scenarios) == expected
