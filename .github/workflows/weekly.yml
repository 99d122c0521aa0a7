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
    name: suite on macOS
    runs-on: macos-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - run: python -m pip install -q -c .ci/constraints.txt -e '.[dev]'
      - run: confman-tui --demo --headless --scenario write-1u --duration 2 --output-dir "$RUNNER_TEMP/results"
      - run: pytest -q
