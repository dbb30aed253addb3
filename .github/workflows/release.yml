# Builds, tests and publishes a release when a tag such as v0.2.0 is pushed. Started by hand, it
# only builds and tests. This workflow has never run: it is only checked with actionlint.
name: release

on:
  push:
    tags: ["v*"]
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
      - name: Check that the tag is the version, which the manifests link to
        if: github.ref_type == 'tag'
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - name: Install the tools
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
          sudo scripts/install-tools mingw zip
          PATH=$PATH:$CONDA/bin scripts/install-tools mdbook old-glibc wasm windows-target
      - name: Build
        run: cargo xtask dist
      - name: Record the output of the program for Linux
        run: |
          tar -xzf target/dist/looksalive-*.tar.gz -C "$RUNNER_TEMP"
          python3 conformance/suites/windows/outputs.py record target/expected.json \
            "$RUNNER_TEMP/usr/bin/looksalive"
      - uses: actions/upload-artifact@v4
        with:
          name: built
          path: |
            target/dist
            target/expected.json
      - uses: actions/upload-pages-artifact@v3
        with:
          path: target/dist/web

  windows:
    needs: build
    runs-on: windows-2022
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: built
          path: target
      - run: Expand-Archive (Get-Item target/dist/*.zip) target/unpacked
      - name: Compare the output with that of Linux
        run: >
          python conformance/suites/windows/outputs.py compare target/expected.json
          target/unpacked/looksalive.exe
      - name: Run the agent's loader in Windows PowerShell
        run: |
          $printed = target/unpacked/looksalive.exe doctor | Out-String
          $printed
          exit [int]($printed -notmatch 'is not a node of a failover cluster')

  publish:
    if: github.ref_type == 'tag'
    needs: [build, windows]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: built
      - name: Publish the packages, checksums and manifests
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          rm -r dist/web
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes dist/*
      - name: Publish the manual and the static page
        id: pages
        uses: actions/deploy-pages@v4
