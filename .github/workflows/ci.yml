name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    name: Linux
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      # .ci/run takes the last as python3, and the newest for a second round.
      - uses: actions/setup-python@v5
        with:
          python-version: |
            3.14
            3.11
          cache: pip
          cache-dependency-path: pyproject.toml
      - run: sudo apt-get update -q && sudo apt-get install -q -y etcd-server nftables
      - run: .ci/run

  macos:
    # What needs no process of another program: it imports, starts, computes and draws.
    name: Python ${{ matrix.python }} on macOS
    runs-on: macos-latest
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        python: ["3.11", "3.14"]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: ${{ matrix.python }}
          cache: pip
          cache-dependency-path: pyproject.toml
      - run: python -m pip install -q -e '.[dev]'
      - run: confman-tui --version && confman-tui --help
      - run: python -m pytest -q tests/test_imports.py tests/test_headless.py tests/settings tests/results tests/cluster/test_view.py tests/cluster/test_view_any.py tests/cluster/test_view_recorded.py tests/cluster/test_election_meter.py tests/cluster/downtime/test_gaps.py tests/session/running/test_drill_rounds.py tests/tui/test_text.py tests/tui/charts/test_pictures.py
