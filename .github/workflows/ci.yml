# Runs the merge checks. nightly.yml runs the search with new seeds, and all other steps.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name == 'pull_request' && github.ref || github.sha }}
  cancel-in-progress: true

jobs:
  ci:
    name: merge checks
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The steps need Debian's packages, namespaces and cgroups. Overlay mounts cannot be nested, so /tmp is a volume.
    container:
      image: node:26-bookworm
      options: --privileged --init --cgroupns=host --shm-size=1g
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory '*'
      - run: .ci/run
        env:
          # The first push of a branch has no earlier commit, and a forced push may have removed it.
          WARREN_CI_BASE: ${{ github.event.pull_request.base.sha || (!github.event.created && !github.event.forced && github.event.before) || '' }}
