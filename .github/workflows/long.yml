# Runs each topic of test/long on a runner of its own, and 500 seeds of the simulator. Other workflows call it.
name: long

on:
  workflow_call:
    inputs:
      first-seed:
        type: string
        required: true

permissions:
  contents: read

jobs:
  topics:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: List the folders of test/long
        id: list
        run: |
          names=$(git ls-tree -d --name-only HEAD:test/long | jq -Rnc '[inputs]')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  topic:
    needs: topics
    strategy:
      fail-fast: false
      matrix:
        topic: ${{ fromJSON(needs.topics.outputs.names) }}
    runs-on: ubuntu-24.04
    # The deadline of `npm test long` comes first, and lists the files that did not end.
    timeout-minutes: 300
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
      - name: Run the topic on Debian
        env:
          TOPIC: ${{ matrix.topic }}
        run: |
          docker run --rm --init --privileged --cgroupns host \
            --volume /dev:/dev --volume /lib/modules:/lib/modules:ro \
            --volume /tmp --volume /var/lib/shoal-beds \
            --volume "$RUNNER_TEMP/bin/micromamba:/usr/local/bin/micromamba:ro" \
            --volume "$PWD:/srv/clone" --workdir /srv/clone \
            --env CI=true --env SHOAL_TEST_SKIPS=fail \
            node:26-bookworm npm test long "$TOPIC"

  seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - name: Play 500 seeds from ${{ inputs.first-seed }} on
        env:
          FIRST: ${{ inputs.first-seed }}
        run: |
          echo "To repeat on commit $GITHUB_SHA: npm run sim -- --seeds 500 --from $FIRST" | tee -a "$GITHUB_STEP_SUMMARY"
          npm run sim -- --seeds 500 --from "$FIRST" --jobs "$(nproc)"
