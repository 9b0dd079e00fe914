# Runs every job of scripts/ci/steps.ts on a machine of its own, so that no step waits for the rotation.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  workflow_call:
    inputs:
      commit:
        description: The commit of a release, which can precede the pushed one.
        type: string
        required: true

permissions:
  contents: read

concurrency:
  group: ci-${{ inputs.commit || github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    name: ${{ matrix.job }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        job: [unit, simulator, regressions, processes, packages, deployments, soak]
    # The steps need Debian's packages, namespaces and cgroups. Overlay mounts cannot be nested, so /tmp is a volume.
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
