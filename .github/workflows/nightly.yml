# Runs the campaigns that take too long for each change. tests/README.md describes them.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  campaign:
    name: ${{ matrix.campaign }}
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container:
      image: debian:12
      # Some tests create network and mount namespaces.
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        campaign: [seeds, mutations, fuzzing, tests, soak, machines]
    steps:
      - name: Install what the checkout and micromamba need
        run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The test of the public identifiers reads the history.
      - name: Let git read a checkout that another user owns
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchain
      - run: packaging/install-deps --tests

      - name: Simulate seeds that no earlier night has used
        if: matrix.campaign == 'seeds'
        run: |
          first_seed=$((GITHUB_RUN_NUMBER * 1000000))
          cmake -B build/sim -G Ninja -DCMAKE_BUILD_TYPE=Release -DCMAKE_INTERPROCEDURAL_OPTIMIZATION=ON
          ninja -C build/sim simulators
          status=0
          build/sim/tests/raft_sim --seeds 50000 --from "$first_seed" || status=1
          build/sim/tests/conductor_sim --seeds 100000 --from "$first_seed" --jobs "$(nproc)" --keep-going || status=1
          build/sim/tests/conductor_sim --seeds 100000 --from "$first_seed" --jobs "$(nproc)" --keep-going --liveness || status=1
          exit "$status"

      - name: Check that a test detects each mutation
        if: matrix.campaign == 'mutations'
        run: tests/mutants/run

      - name: Run the tests with the marker nightly
        if: matrix.campaign == 'tests'
        run: |
          apt-get install -y --no-install-recommends haproxy
          tests/check --nightly
      - name: Keep the results, and the logs of failed tests
        if: failure() && matrix.campaign == 'tests'
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: |
            build/test-results
            /tmp/op-conductor-test-*/*/op-*.log
            /tmp/op-conductor-test-*/*/journal.jsonl

      - name: Check that a cluster stays flat for two hours
        if: matrix.campaign == 'soak'
        run: |
          cmake --preset release
          cmake --build --preset release
          tests/soak/run /tmp/soak
      - name: Keep the samples and the logs
        if: failure() && matrix.campaign == 'soak'
        uses: actions/upload-artifact@v7
        with:
          name: soak
          path: |
            /tmp/soak/samples.jsonl
            /tmp/soak/*/op-conductor.log
            /tmp/soak/*/journal.jsonl

      - name: Run deploy on systemd machines
        if: matrix.campaign == 'machines'
        run: |
          apt-get install -y --no-install-recommends systemd-container mmdebstrap openssh-client
          cmake --preset release
          cmake --build --preset release
          # The container's own files are on an overlay, which cannot carry another.
          mkdir /machines && mount -t tmpfs -o size=8g tmpfs /machines
          tests/vm/operate --work /machines
          tests/vm/release --work /machines --only deployed --only grown

      - name: Restore the corpus of earlier nights
        if: matrix.campaign == 'fuzzing'
        uses: actions/cache@v6
        with:
          path: build/fuzz/corpus
          key: fuzz-corpus-${{ github.run_id }}
          restore-keys: fuzz-corpus-
      - name: Fuzz each target for ten minutes
        if: matrix.campaign == 'fuzzing'
        run: tests/fuzz/run 10
      - name: Keep the inputs that failed
        if: failure() && matrix.campaign == 'fuzzing'
        uses: actions/upload-artifact@v7
        with:
          name: fuzz-findings
          path: build/fuzz/found
