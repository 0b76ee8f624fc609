# Runs the long topics each night, and seeds that no earlier night has played.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    uses: ./.github/workflows/long.yml
    with:
      # Run 7 begins at seed 70000, also when it is repeated.
      first-seed: ${{ github.run_number }}0000
