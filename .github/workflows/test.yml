# Runs the tests, reports coverage, and checks the lock files for known vulnerabilities.
name: Test

on:
  push:
    branches: [main]
  pull_request:
  # A release runs them first.
  workflow_call:
  # Advisories also appear while nothing changes.
  schedule:
    - cron: "17 4 * * 1"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

defaults:
  run:
    # Named explicitly, it also fails on an error inside a pipe.
    shell: bash

env:
  CARGO_TARGET_DIR: ${{ github.workspace }}/target

jobs:
  test:
    runs-on: ubuntu-24.04
    # The scripts install Debian's packages, such as its Chromium.
    container:
      image: rust:1-trixie
      # The deployment tests create namespaces and mounts, which Docker forbids by default. Without an init, a node
      # whose parent a test has killed would remain as a zombie.
      options: --privileged --init
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The earlier releases are built from the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Check that micromamba is found, because the deployment tests are skipped without it
        run: micromamba --version
      - uses: actions/cache/restore@v4
        id: releases
        with:
          path: ~/.cache/vigil/releases
          key: releases-trixie-${{ hashFiles('scripts/releases') }}
      - run: scripts/releases
      # At once, because a failed job would save nothing at its end.
      - uses: actions/cache/save@v4
        if: steps.releases.outputs.cache-hit != 'true'
        with:
          path: ~/.cache/vigil/releases
          key: ${{ steps.releases.outputs.cache-primary-key }}
      # In a container, github.workspace still names the path on the host.
      - run: CARGO_TARGET_DIR="$PWD/target" scripts/test --strict

  coverage:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-python@v5
        with:
          python-version: "3.11"
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      # For the S3 server of the tests.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: scripts/setup
      - run: rustup component add llvm-tools && cargo install --locked cargo-llvm-cov
      # The nodes that the black-box tests start are instrumented too.
      - name: Measure Rust
        run: |
          eval "$(cargo llvm-cov show-env --export-prefix)"
          cargo build --release --workspace --locked
          VIGIL_BIN="$CARGO_TARGET_DIR/release/vigil" cargo test --release --workspace --exclude xtask --locked
          cargo llvm-cov report --release --json --summary-only \
            --ignore-filename-regex '/(tests|simulations|xtask)/' --output-path rust.json
      - name: Measure the SDK
        working-directory: sdk/python
        run: |
          pip install -r requirements-dev.txt coverage .
          VIGIL_BINARY="$CARGO_TARGET_DIR/release/vigil" coverage run --source vigil -m pytest -q
          coverage json -o ../../sdk.json
      - name: Compare with the aims
        run: |
          report() {
            echo "- $1: $2 % of lines; the aim is $3 %" >> "$GITHUB_STEP_SUMMARY"
            [ "$2" -ge "$3" ] || echo "::warning::Tests cover $2 % of $1, and the aim is $3 %"
          }
          report Rust "$(jq '.data[0].totals.lines.percent | floor' rust.json)" 90
          report 'the SDK' "$(jq '.totals.percent_covered | floor' sdk.json)" 95
      - uses: actions/upload-artifact@v4
        with:
          name: coverage
          path: |
            rust.json
            sdk.json

  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - name: Cargo.lock
        run: cargo install --locked cargo-deny && cargo deny --locked check advisories
      - name: web/package-lock.json
        if: ${{ !cancelled() }}
        run: npm audit --package-lock-only --prefix web
      - name: sdk/python/requirements-dev.txt
        if: ${{ !cancelled() }}
        run: pipx run pip-audit --no-deps --disable-pip --requirement sdk/python/requirements-dev.txt
