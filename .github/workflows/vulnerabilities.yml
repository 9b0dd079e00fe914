# Fails if a shipped dependency has a known vulnerability, or if Node.js has a security release that the lock file lacks.
name: Vulnerabilities

on:
  schedule:
    - cron: '17 5 * * *'
  push:
    branches: [main]
    paths: [package-lock.json]
  pull_request:
    paths: [package-lock.json]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm run vulnerabilities
