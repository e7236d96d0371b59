# The gate on each push, and the full tier each night. CONTRIBUTING.md describes both.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

# A new commit of a pull request cancels the run of the previous commit. Every other run completes.
concurrency:
  group: ${{ github.workflow }}-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  gate:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: 45
    # The tests make namespaces, and Docker daemons whose files must not be on an overlay.
    container:
      image: node:26-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v6
        with:
          # The gate looks for what has changed since the merge base.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run
        env:
          # A push to main is compared with the commit before the push, which a forced push may have removed.
          CI_BASE: >-
            ${{ github.event.pull_request.base.sha
            || (github.ref == 'refs/heads/main' && !github.event.forced && !github.event.created && github.event.before)
            || '' }}

  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm ci
      - run: npm test
      - run: npm run test:slow
      - run: npm run test:system tests/portable

  windows:
    runs-on: windows-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm ci
      - run: npm run test:system tests/portable

  # The audit includes the development dependencies, since most bundled libraries are among them.
  audit:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
      - run: npm audit

  # A patch of Node can change what guests rely on, so each night tests the latest one.
  latest-node:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          check-latest: true
      - run: npm ci
      - run: npm test
      - run: npm run test:slow
      - run: npm run test:system -- node/conformance node/modules node/phases

  # Each shard is a result of its own for the commit, and "Re-run failed jobs" repeats only the shards that failed.
  full:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        shard: [1/10, 2/10, 3/10, 4/10, 5/10, 6/10, 7/10, 8/10, 9/10, 10/10]
    container:
      image: node:26-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v6
      - uses: mamba-org/setup-micromamba@v3
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run --full ${{ matrix.shard }}
        env:
          # The kubelet is isolated only with cgroup v1, which these machines lack.
          CI_WITHOUT: kubelet
