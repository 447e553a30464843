name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
    inputs:
      stage:
        description: The stage of .ci/run
        type: choice
        options: [gate, worlds, ship, all]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}-${{ inputs.stage }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    container:
      image: debian:12
      # Tests make network namespaces, and wait for the processes that they end to be reaped.
      options: --privileged --init
    steps:
      - name: Install what the actions and the SDK need
        run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git libatomic1 libicu72 procps python3
      - uses: actions/checkout@v7
        with:
          # Tests build the last release from its commit.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Run the stage
        env:
          STAGE: ${{ inputs.stage || 'gate' }}
        run: |
          git config --global --add safe.directory '*'
          bash .ci/run "$STAGE"

  readme:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: dotnet test -c Release
