name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      # Tests on real hosts need root, and are skipped without it. Git refuses a clone that another user owns.
      - name: Give the clone to root
        run: sudo chown -R root:root .
      - name: Run the tests
        run: sudo env "PATH=$PATH" CI=true .ci/run
