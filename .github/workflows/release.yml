# A tag such as v1.2.3 makes the packages. If the long topics and seeds 1 to 500 pass, it makes a draft release with them.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  long:
    uses: ./.github/workflows/long.yml
    with:
      first-seed: '1'

  package:
    # Each package is made on its own processor, so that it can be started there.
    strategy:
      matrix:
        include:
          - { arch: x64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm run release -- "$RUNNER_TEMP/release" --only ${{ matrix.arch }}
      - name: Check that the package starts, and names this tag and commit
        run: |
          tar -xzf "$RUNNER_TEMP"/release/*.tgz -C "$RUNNER_TEMP"
          "$RUNNER_TEMP/package/cli/shoal" agent --help >/dev/null
          found=$("$RUNNER_TEMP/package/cli/shoal" --version)
          wanted="shoal ${GITHUB_REF_NAME#v} ($(git rev-parse HEAD | cut -c 1-8))"
          if [ "$found" != "$wanted" ]; then
            echo "::error::the package is $found, not $wanted: tag a commit whose package.json has this version"
            exit 1
          fi
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.arch }}
          path: ${{ runner.temp }}/release
          if-no-files-found: error

  draft:
    needs: [long, package]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: sha256sum --check ./*.sha256
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "shoal ${GITHUB_REF_NAME#v}" ./shoal-*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
