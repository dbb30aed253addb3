name: failover
on: [push, pull_request]
permissions:
  contents: read
env:
  # The repository that has the source of looksalive, and the commit to build.
  SOURCE: ${{ vars.LOOKSALIVE_URL }}
  COMMIT: ${{ vars.LOOKSALIVE_COMMIT }}
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/cache/restore@v4
        id: program
        with:
          path: ~/looksalive
          key: looksalive-ubuntu-24.04-${{ env.COMMIT }}
      - name: Build looksalive
        if: steps.program.outputs.cache-hit != 'true'
        run: |
          git clone "$SOURCE" "$RUNNER_TEMP/source"
          cd "$RUNNER_TEMP/source"
          git checkout "$COMMIT"
          rustup toolchain install 1.95 --profile minimal
          cargo +1.95 install --locked --path lab/cli --root ~/looksalive
      # Saved before the tests, because the action `cache` saves nothing when they fail.
      - uses: actions/cache/save@v4
        if: steps.program.outputs.cache-hit != 'true'
        with:
          path: ~/looksalive
          key: ${{ steps.program.outputs.cache-primary-key }}
      - name: Install the clients
        run: |
          echo "$HOME/looksalive/bin" >>"$GITHUB_PATH"
          sudo apt-get update
          sudo apt-get install -y fuse2fs smbclient python3-pytest-xdist python3-redis
          docker pull redis:7
      - run: /usr/bin/python3 -m pytest -n 4 tests
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: lab-logs
          path: lab-logs
