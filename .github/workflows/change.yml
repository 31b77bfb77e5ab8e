# The checks of a change: the parts of .ci/run in parallel. No forge has run this workflow yet;
# `scripts/lint workflows` checks it.
name: change

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: change-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        part: [tests, asan, lint]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # Debian 13, because the tests and the linters need Node.js 20. This image has git, without
      # which the checkout would have no history.
      image: buildpack-deps:trixie-scm
      # The tests create network namespaces, mount file systems, and run programs in /dev/shm.
      options: --privileged --init --tmpfs /dev/shm:exec,size=8g
      # The container's own /dev would lack the loop devices and partitions that the tests create.
      volumes: ["/dev:/dev"]
    env:
      # The checkout belongs to another user than the container's root.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v4
        with:
          # The tests build the latest release from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: .ci/run ${{ matrix.part }}
