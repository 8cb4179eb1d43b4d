# Runs each part of `.ci/run` as a job: the tests, the lints, the searches, the proofs, the plain fuzz targets and the rest.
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
