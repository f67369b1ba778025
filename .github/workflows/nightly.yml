# Runs each shard of tests/nightly/shards.toml as a job of its own, except those that need real clients.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      shards: ${{ steps.list.outputs.shards }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "shards=$(tests/nightly/run --list | jq -Rnc '[inputs]')" >> "$GITHUB_OUTPUT"

  shard:
    name: ${{ matrix.shard }}
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 50
    container:
      image: debian:12
      # Some tests create network and mount namespaces.
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.list.outputs.shards) }}
    steps:
      - name: Install what the checkout and micromamba need
        run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The test of the public identifiers reads the history.
      - name: Let git read a checkout that another user owns
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchain
      - name: Install what the machines and containers need
        if: startsWith(matrix.shard, 'machines') || startsWith(matrix.shard, 'containers')
        run: |
          apt-get install -y --no-install-recommends systemd-container mmdebstrap openssh-client podman buildah runc docker-compose
          # The container's own files are on an overlay, which cannot carry another.
          mkdir -p build/vm && mount -t tmpfs -o size=8g tmpfs build/vm
      - name: Restore the corpus of earlier nights
        if: matrix.shard == 'fuzzing'
        uses: actions/cache@v6
        with:
          path: build/fuzz/corpus
          key: fuzz-corpus-${{ github.run_id }}
          restore-keys: fuzz-corpus-

      - run: tests/nightly/run ${{ matrix.shard }}
      - name: Keep the result, and what explains a failure
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.shard }}
          path: |
            build/nightly
            build/test-results
            build/fuzz/found
            build/soak/samples.jsonl
            build/soak/*/op-conductor.log
            /tmp/op-conductor-test-*/*/op-*.log
            /tmp/op-conductor-test-*/*/journal.jsonl
