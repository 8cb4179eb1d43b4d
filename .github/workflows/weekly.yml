# Runs each part of `.ci/long` as a job.
name: Weekly

on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    uses: ./.github/workflows/parts.yml
    with:
      script: .ci/long
      timeout-minutes: 360
      # Ray and the coding clients run in network namespaces of their own.
      container-options: --privileged
