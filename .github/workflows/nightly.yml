# Runs all of scripts/ci/steps.ts, with new seeds and without retries. Each job has a machine of its own.
name: Nightly

on:
  schedule:
    - cron: '23 1 * * *'
  workflow_dispatch:
  workflow_call:
    inputs:
      commit:
        description: The commit of a release, which can precede the pushed one.
        type: string
        required: true

permissions:
  contents: read

jobs:
  nightly:
    name: ${{ matrix.job }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        job: [unit, regressions, search, processes, packages, deployments, soak]
    # See ci.yml for the container's options.
    container:
      image: node:26-bookworm
      options: --privileged --init --cgroupns=host --shm-size=1g
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v5
        with:
          ref: ${{ inputs.commit }}
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory '*'
      - run: .ci/run ${{ matrix.job }}
