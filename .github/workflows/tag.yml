# The files of a release: the bundle for both architectures, and SHA256SUMS. No forge has run this
# workflow yet; `scripts/lint workflows` checks it.
name: tag

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  bundle:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The bundle must be built on Debian 12. Its version needs git.
    container: buildpack-deps:bookworm-scm
    env:
      # The checkout belongs to another user than the container's root.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # The bundle contains the installed libraries, and the image may predate a security update.
      - run: |
          apt-get -q --error-on=any update
          DEBIAN_FRONTEND=noninteractive apt-get -q -y dist-upgrade
      # This part builds the bundle for amd64, and fails if a library lacks a security update.
      - run: scripts/check-release updates
      - run: scripts/package --bundle --arch arm64
      - uses: actions/upload-artifact@v4
        with:
          name: firn-${{ github.ref_name }}
          if-no-files-found: error
          path: |
            build/bundle/firn*
            build/bundle/SHA256SUMS
