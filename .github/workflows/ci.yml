# The README's two commands, and the lints. `.ci/run` checks much more: see CONTRIBUTING.md.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      # The oldest supported Rust. A fixed version also keeps new lints from failing an unrelated change.
      RUSTUP_TOOLCHAIN: "1.95"
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - run: cargo fmt --all --check
      - run: cargo run --locked -p althing-stateright
      - run: cargo test --locked
      - run: cargo clippy --locked --workspace --all-targets --all-features -- -D warnings
