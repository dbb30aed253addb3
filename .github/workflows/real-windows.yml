# Tries looksalive on a real cluster of one node, and uploads what each command has gathered.
# This workflow has never run: it is only checked with actionlint.
name: real-windows

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

# rust-toolchain.toml names `stable`, and only this variable or an override comes before it.
env:
  RUSTUP_TOOLCHAIN: "1.95"

jobs:
  build:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - name: Install the tools
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
          sudo scripts/install-tools mingw zip
          PATH=$PATH:$CONDA/bin scripts/install-tools mdbook old-glibc wasm windows-target
      - run: cargo xtask dist
      - uses: actions/upload-artifact@v4
        with:
          name: program
          path: target/dist/*.zip

  cluster:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        system: [windows-2022, windows-2025]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 75
    defaults:
      run:
        shell: powershell
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: program
      - run: Expand-Archive (Get-Item *.zip) unpacked
      - run: ./conformance/suites/windows/one-node-cluster.ps1 -Program unpacked/looksalive.exe
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: first-contact-${{ matrix.system }}
          path: first-contact
