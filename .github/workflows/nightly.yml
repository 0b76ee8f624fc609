# Runs the long topics each night, and seeds that no earlier night has played. Also looks for patch releases of what shoal pins.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  outdated:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: npm run outdated

  long:
    uses: ./.github/workflows/long.yml
    with:
      # Run 7 begins at seed 70000, also when it is repeated.
      first-seed: ${{ github.run_number }}0000

  chaos:
    strategy:
      fail-fast: false
      matrix:
        seed: [0, 1, 2, 3, 4]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          # Tests build earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
          init-shell: none
      # Git refuses a clone that another user owns. Test hosts cannot load this module themselves.
      - name: Give the clone to root, and let the firewall see bridges
        run: |
          sudo chown -R root:root .
          sudo modprobe br_netfilter
      # Tests need root and the packages of Debian 12. Their engines need the machine's control groups and loop
      # devices, and folders that are not on an overlay file system.
      - name: Play ten minutes on Debian
        env:
          SEED: ${{ github.run_number }}${{ matrix.seed }}
        run: |
          docker run --rm --init --privileged --cgroupns host \
            --volume /dev:/dev --volume /lib/modules:/lib/modules:ro \
            --volume /tmp --volume /var/lib/shoal-beds \
            --volume "$RUNNER_TEMP/bin/micromamba:/usr/local/bin/micromamba:ro" \
            --volume "$PWD:/srv/clone" --workdir /srv/clone \
            --env SEED node:26-bookworm sh -c 'npm ci && npm run chaos -- --seed "$SEED" --minutes 10'
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: chaos-${{ github.run_number }}${{ matrix.seed }}
          path: .test-runs/
          include-hidden-files: true
