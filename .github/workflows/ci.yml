# Runs the tests and the checks for each push to main and each pull request.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests create network and mount namespaces, and CI fails if they are skipped.
      options: --privileged --init
    steps:
      - name: Install what the checkout and micromamba need
        run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The test of the public identifiers reads the history.
      - name: Let git read a checkout that another user owns
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      # tests/check installs helm and actionlint with micromamba.
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run
      - name: Keep the logs of failed scenarios
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: |
            build/asan/Testing/Temporary/LastTest.log
            /tmp/op-conductor-*/**/*.log
