# Runs the default tier on each push, and the full tier in shards every week or by hand. Each time it
# also checks the dependencies for security advisories.
# This workflow has never run: it is only checked with actionlint.
name: test

on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

# rust-toolchain.toml names `stable`, and only this variable or an override comes before it.
env:
  RUSTUP_TOOLCHAIN: "1.95"

jobs:
  advisories:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: cargo install --locked cargo-deny
      - run: cargo deny --locked check advisories

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    # The suites use Debian's packages, network namespaces, loop devices and a container engine,
    # whose storage cannot be on the container's own overlay.
    container:
      image: rust:1.95-bookworm
      options: --privileged --init --volume /dev:/dev --volume /tmp
    strategy:
      fail-fast: false
      matrix:
        arguments: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request')
          && '[""]'
          || '["--all --shard 1/4", "--all --shard 2/4", "--all --shard 3/4", "--all --shard 4/4"]') }}
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Prepare
        run: |
          git config --global --add safe.directory '*'
          dpkg --add-architecture i386
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: .ci/run
        if: matrix.arguments == ''
      - run: ./scripts/test ${{ matrix.arguments }}
        if: matrix.arguments != ''
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs-${{ strategy.job-index }}
          path: target/logs
