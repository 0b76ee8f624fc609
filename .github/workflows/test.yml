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
      - name: Run both tiers of tests on Debian
        run: |
          docker run --rm --init --privileged --cgroupns host \
            --volume /dev:/dev --volume /lib/modules:/lib/modules:ro \
            --volume /tmp --volume /var/lib/shoal-beds \
            --volume "$RUNNER_TEMP/bin/micromamba:/usr/local/bin/micromamba:ro" \
            --volume "$PWD:/srv/clone" --workdir /srv/clone \
            --env CI=true --env SHOAL_TEST_SKIPS=fail \
            node:26-bookworm .ci/run
