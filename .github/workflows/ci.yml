# Runs what .ci/run does, for each push to main and each pull request. Each stage of tests/check is a job of its own.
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
  test:
    name: ${{ matrix.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:12
      # The tests create network and mount namespaces, and CI fails if they are skipped.
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        # tests/runner/runner_test.py checks that no stage is missing here.
        command:
          - tests/run
          - tests/check --stage linters
          - tests/check --stage simulators
          - tests/check --stage relaxed
          - tests/check --stage production
          - tests/check --stage alone
    steps:
      - name: Install what the checkout and micromamba need
        run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The test of the public identifiers reads the history.
      - name: Let git read a checkout that another user owns
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchain # Its micromamba also provides helm and actionlint.

      - name: Restore the record of the files that have passed clang-tidy
        if: endsWith(matrix.command, 'linters')
        uses: actions/cache@v6
        with:
          path: ~/.cache/op-conductor/clang-tidy
          key: clang-tidy-${{ github.run_id }}
          restore-keys: clang-tidy-
      - name: Restore the corpus of the nightly fuzzing
        if: endsWith(matrix.command, 'simulators')
        uses: actions/cache/restore@v6
        with:
          path: build/fuzz/corpus
          key: fuzz-corpus-${{ github.run_id }}
          restore-keys: fuzz-corpus-

      - run: ${{ matrix.command }}
      - name: Keep the results, and the logs of failed tests
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ strategy.job-index }}
          path: |
            build/test-results
            /tmp/op-conductor-test-*/*/op-*.log
            /tmp/op-conductor-test-*/*/journal.jsonl
