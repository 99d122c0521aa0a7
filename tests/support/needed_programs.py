"""A test that lacks a program of others is skipped on a developer's machine, and fails in CI, which installs them."""

import os
import re
import shutil
import subprocess

import pytest

REQUIRED_VARIABLE = "CONFMAN_TESTS_REQUIRE_PROGRAMS"


def missing(reason):
    (pytest.fail if os.environ.get(REQUIRED_VARIABLE) else pytest.skip)(reason)


def need(program):
    if shutil.which(program) is None:
        missing(f"no {program} on the PATH")


def is_etcd_3_4():
    """Debian's and Ubuntu's etcd is 3.4, which the program supports too."""
    need("etcd")
    version = subprocess.run(["etcd", "--version"], capture_output=True, text=True, check=True).stdout
    return bool(re.search(r"etcd Version: 3\.4\.", version))


def skip_on_etcd_3_4(lacks):
    __tracebackhide__ = True  # so that pytest's summary names the test
    if is_etcd_3_4():
        pytest.skip(f"needs etcd 3.5 or newer: 3.4 {lacks}")
