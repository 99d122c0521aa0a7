# One stage of .ci/run, for the other workflows.
name: stage

on:
  workflow_call:
    inputs:
      stage:
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      # .ci/run takes the last as python3, and the other for the stage `newest`. There is no
      # `cache: pip`, because root's pip does not use the runner's cache folder.
      - uses: actions/setup-python@v7
        with:
          python-version: |
            3.15
            3.14
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # As root, which installs packages and makes network namespaces.
      - run: sudo env "PATH=$PATH" CI=true .ci/run "$STAGE"
        env:
          STAGE: ${{ inputs.stage }}
