name: ci

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    # Every week, and when started by hand, the slow tests and the suite on the newest Python run instead.
    name: Linux
    runs-on: ubuntu-latest
    timeout-minutes: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 45 || 300 }}
    steps:
      - uses: actions/checkout@v4
      # .ci/run takes the last as python3, and the newest for the weekly run. There is no `cache: pip`, because
      # root's pip does not use the runner's cache folder.
      - uses: actions/setup-python@v5
        with:
          python-version: |
            3.14
            3.11
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # As root, which installs packages and makes network namespaces.
      - run: sudo env "PATH=$PATH" CI=true .ci/run "$TESTS"
        env:
          TESTS: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'slow' || '' }}

  macos:
    # What needs no other program: it imports, computes, draws, and makes one run on the demo cluster.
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
      - run: python -m pip install -q '.[dev]'
      - run: confman-tui --version && confman-tui --help
      - run: confman-tui --demo --headless --scenario write-1u --duration 2 --output-dir "$RUNNER_TEMP/results"
      - run: python -m pytest -q tests/test_imports.py tests/test_headless.py tests/settings tests/results tests/cluster/test_view.py tests/cluster/test_view_any.py tests/cluster/test_view_recorded.py tests/cluster/test_election_meter.py tests/cluster/downtime/test_gaps.py tests/session/running/test_drill_rounds.py tests/tui/test_text.py tests/tui/charts/test_pictures.py
