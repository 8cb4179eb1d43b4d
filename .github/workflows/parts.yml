# Runs the parts of a script as parallel jobs. It asks the script for their names, so a new part needs no change here.
name: Parts

on:
  workflow_call:
    inputs:
      script:
        type: string
        required: true
      timeout-minutes:
        type: number
        required: true
      container-options:
        type: string
        default: ""

defaults:
  run:
    shell: bash

env:
  SCRIPT: ${{ inputs.script }}

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: |
          parts=$("$SCRIPT" --list | jq --raw-input --null-input --compact-output '[inputs | split(" ")[0]]')
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  part:
    name: ${{ matrix.part }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.timeout-minutes }}
    container:
      # The oldest supported Rust, on Debian 12. The scripts run as root there, and so install the packages that they need.
      image: rust:1.100-bookworm
      # The tests kill processes, whose orphans need a process 1 that reaps them.
      options: --init ${{ inputs.container-options }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # Some parts build the latest release.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: |
          git config --global --add safe.directory "$PWD"
          rustup component add clippy rustfmt
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.part }}
          # The caches of the long parts would evict those that every commit needs.
          save-if: ${{ github.event_name == 'push' }}
      - run: '"$SCRIPT" "$PART"'
        env:
          PART: ${{ matrix.part }}
