name: weekly

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  stages:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: [slow, lowest, newest]
    uses: ./.github/workflows/stage.yml
    with:
      stage: ${{ matrix.stage }}

  macos:
    # No test runs on macOS. This only shows whether the program starts there.
    name: start on macOS
    runs-on: macos-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.11"
      - run: python -m pip install -q -c .ci/constraints.txt .
      - run: confman-tui --demo --headless --scenario write-1u --duration 2 --output-dir "$RUNNER_TEMP/results"
