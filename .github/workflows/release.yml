# Publishes the newest commit with the subject "Release VERSION" in this repository, unless it is already published.
# That commit need not be the last one of the push. Every job can be repeated: see scripts/release/publication.ts.
name: Release

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency: release

defaults:
  run:
    shell: bash

jobs:
  find:
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      version: ${{ steps.newest.outputs.version }}
      commit: ${{ steps.newest.outputs.commit }}
      image: ${{ steps.repository.outputs.image }}
      published: ${{ steps.repository.outputs.published }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - id: newest
        run: node scripts/release/newest.ts >>"$GITHUB_OUTPUT"
      - id: repository
        if: steps.newest.outputs.version != ''
        env:
          GH_TOKEN: ${{ github.token }}
          VERSION: ${{ steps.newest.outputs.version }}
          COMMIT: ${{ steps.newest.outputs.commit }}
        run: node scripts/release/publish.ts status >>"$GITHUB_OUTPUT"

  # The tag comes first, because GitHub refuses to create it once a workflow file has changed after the commit.
  tag:
    needs: find
    if: needs.find.outputs.published == 'false'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
      VERSION: ${{ needs.find.outputs.version }}
      COMMIT: ${{ needs.find.outputs.commit }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: node scripts/release/publish.ts tag

  build:
    needs: [find, tag]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          ref: ${{ needs.find.outputs.commit }}
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: node scripts/release/check.ts
      - run: npm run vulnerabilities
      - run: npm ci --no-audit --no-fund
      - env:
          IMAGE: ${{ needs.find.outputs.image }}
        run: npm run package -- --out "$RUNNER_TEMP/files" --image "$IMAGE"
      - uses: actions/upload-artifact@v5
        with:
          name: files
          path: ${{ runner.temp }}/files
          compression-level: 0
          if-no-files-found: error
          overwrite: true

  # The CI run of the push does not count, because it runs only the merge checks, and only on the last commit.
  ci:
    needs: [find, build]
    uses: ./.github/workflows/nightly.yml
    with:
      commit: ${{ needs.find.outputs.commit }}

  # Installs the files that will be published. See ci.yml for the container's options.
  test:
    needs: [find, build]
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    container:
      image: node:26-bookworm
      options: --privileged --init --cgroupns=host --shm-size=1g
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v5
        with:
          ref: ${{ needs.find.outputs.commit }}
          persist-credentials: false
      - uses: actions/download-artifact@v6
        with:
          name: files
          path: .warren/release
      - run: WARREN_RELEASE_FILES=$PWD/.warren/release npm run soak -- service files neighbours

  image:
    needs: [find, ci, test]
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, architecture: amd64 }
          - { runner: ubuntu-24.04-arm, architecture: arm64 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    env:
      VERSION: ${{ needs.find.outputs.version }}
      COMMIT: ${{ needs.find.outputs.commit }}
      TAG: ${{ needs.find.outputs.image }}:${{ needs.find.outputs.version }}-${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v5
        with:
          ref: ${{ needs.find.outputs.commit }}
          persist-credentials: false
      - run: |
          docker build -f deploy/container/Dockerfile -t "$TAG" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.version=$VERSION" \
            --label "org.opencontainers.image.revision=$COMMIT" .
      - name: Start a node from the image
        run: |
          docker run --detach --name node "$TAG"
          timeout 120 sh -c 'until docker exec node ctl --silent check_running; do sleep 2; done'
      - env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          docker push "$TAG"

  publish:
    needs: [find, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
      VERSION: ${{ needs.find.outputs.version }}
      COMMIT: ${{ needs.find.outputs.commit }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/download-artifact@v6
        with:
          name: files
          path: .warren/release
      - run: sha256sum --check SHA256SUMS
        working-directory: .warren/release
      - name: Publish the image for both architectures, and the files
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          node scripts/release/publish.ts release .warren/release/*

  # This job also runs for a release that is already published, so a later run completes one that has failed here.
  latest:
    needs: [find, publish]
    if: ${{ !cancelled() && (needs.publish.result == 'success' || needs.find.outputs.published == 'true') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
      VERSION: ${{ needs.find.outputs.version }}
      COMMIT: ${{ needs.find.outputs.commit }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          node scripts/release/publish.ts latest
