# Runs every shard of the long tier. .ci/shard defines them, and docs/how-to/testing.md explains them.
name: long

on:
  schedule:
    - cron: "17 1 * * 1,4"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      shards: ${{ steps.list.outputs.shards }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      - id: list
        # Naming the shell turns on pipefail.
        shell: bash
        run: |
          shards=$(.ci/shard --list | jq -Rnc '[inputs]')
          echo "shards=$shards" >> "$GITHUB_OUTPUT"

  shard:
    needs: list
    name: ${{ matrix.shard }}
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.list.outputs.shards) }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          # The upgrade test builds the last release from the history.
          fetch-depth: 0
      - uses: actions/setup-java@dded0888837ed1f317902acf8a20df0ad188d165 # v5.0.0
        with:
          distribution: temurin
          java-version: 25
      - run: .ci/maven "$RUNNER_TEMP/maven" >> "$GITHUB_PATH"
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      # A shard that outgrows this timeout must be split.
      - run: sudo env "PATH=$PATH" "HOME=$HOME" "JAVA_HOME=$JAVA_HOME" .ci/shard "$SHARD"
        timeout-minutes: 30
        env:
          SHARD: ${{ matrix.shard }}
      - if: failure()
        run: sudo chown -R "$USER" .
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: ${{ matrix.shard }}
          path: |
            **/target/surefire-reports
            chaos-tests/fuzz/target/fuzz/**/findings.txt
            chaos-tests/kafka/target/*.log
            chaos-tests/kafka/target/oracle-search/*.txt
            chaos-tests/suite/target/soak/samples.csv
