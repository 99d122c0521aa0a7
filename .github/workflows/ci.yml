name: ci

on:
  push:
    branches: [main]
    tags: ["*"]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  stages:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: [linters, suite, packages, alone, heavy, servers]
    uses: ./.github/workflows/stage.yml
    with:
      stage: ${{ matrix.stage }}

  release:
    name: wheel and sdist
    if: github.ref_type == 'tag'
    needs: stages
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - run: .ci/run packages
        env:
          TAG: ${{ github.ref_name }}
          DIST: dist
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: dist
          if-no-files-found: error
