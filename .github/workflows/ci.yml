# Runs each part of `.ci/run` as a job, and the core on macOS and Windows.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  run:
    uses: ./.github/workflows/parts.yml
    with:
      script: .ci/run
      timeout-minutes: 60

  # The parts need Debian. These two commands of the README need only Rust.
  core:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install 1.100 --profile minimal --no-self-update
      - run: rustup default 1.100
      - run: cargo run -p althing-stateright
      - run: cargo test -p althing-tests
