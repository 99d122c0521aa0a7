"""A test that lacks a program of others is skipped on a developer's machine, and fails in CI, which installs them."""

import os
import shutil

import pytest

REQUIRED_VARIABLE = "CONFMAN_TESTS_REQUIRE_PROGRAMS"


def missing(reason):
    (pytest.fail if os.environ.get(REQUIRED_VARIABLE) else pytest.skip)(reason)


def need(program):
    if shutil.which(program) is None:
        missing(f"no {program} on the PATH")
