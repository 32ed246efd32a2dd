# Runs the checks that take hours. The jobs are defined in .ci/nightly.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # This needs the registry's advisory service, so it is not a job of .ci/nightly. It omits
  # apps/docs and tooling/analysis, separate projects whose dependencies only build the manual and analyze the tests.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - run: npx -y pnpm@12 audit --audit-level moderate

  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          jobs=$(.ci/nightly --list | jq -Rnc '[inputs | split(" ")[0]]')
          echo "jobs=$jobs" >> "$GITHUB_OUTPUT"

  run:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.list.outputs.jobs) }}
    name: ${{ matrix.job }}
    runs-on: ubuntu-24.04
    # A job takes up to 45 minutes, after the installation and the build.
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          # Two jobs build the last release, and upgrade from it.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - run: .ci/nightly ${{ matrix.job }}
