# A tag such as v1.2.3 publishes a release, if each package starts on its own system and the long topics and seeds 1 to 500 pass.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

env:
  RELEASES: ${{ github.server_url }}/${{ github.repository }}/releases

jobs:
  long:
    uses: ./.github/workflows/long.yml
    with:
      first-seed: '1'

  files:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm run release -- "$RUNNER_TEMP/release" --releases "$RELEASES"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: ${{ runner.temp }}/release
          if-no-files-found: error

  start:
    needs: files
    strategy:
      fail-fast: false
      matrix:
        include:
          - { target: linux-x64, runner: ubuntu-24.04 }
          - { target: linux-arm64, runner: ubuntu-24.04-arm }
          - { target: darwin-x64, runner: macos-15-intel }
          - { target: darwin-arm64, runner: macos-15 }
          - { target: any, runner: ubuntu-24.04 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 10
    env:
      TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - if: matrix.target == 'any'
        uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Check that the package starts, and names this tag and commit
        run: |
          tar -xzf ./shoal-*-"$TARGET.tgz"
          # The command would fall back on the runner's Node.js, so its own is tried first.
          if [ "$TARGET" != any ]; then package/dist/node_modules/.bin/node.v24 --version; fi
          if [[ $TARGET = linux-* ]]; then package/cli/shoal agent --help >/dev/null; fi
          echo 'services: {web: {image: nginx}}' >compose.yaml
          package/cli/shoal deploy --check shop
          found=$(package/cli/shoal --version)
          wanted="shoal ${GITHUB_REF_NAME#v} (${GITHUB_SHA:0:8})"
          if [ "$found" != "$wanted" ]; then
            echo "::error::the package is $found, not $wanted: tag a commit whose package.json has this version"
            exit 1
          fi

  publish:
    needs: [long, start]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: sha256sum --check ./*.sha256
      - name: Publish a prerelease, which `latest` does not lead to
        run: |
          sources=$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME
          cat >notes.md <<END
          Read the [changelog]($sources/CHANGELOG.md) and the [upgrade notes]($sources/docs/reference/upgrades.md). To install the command:

              curl -fsSL $RELEASES/download/$GITHUB_REF_NAME/get.sh | sh
          END
          gh release create "$GITHUB_REF_NAME" --verify-tag --prerelease \
            --title "shoal ${GITHUB_REF_NAME#v}" --notes-file notes.md get.sh ./shoal-*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}

  get:
    needs: publish
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15-intel, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 10
    steps:
      - name: Install the published release as a user does
        # The releases of a private repository need a login.
        if: ${{ !github.event.repository.private }}
        run: |
          curl -fsSL "$RELEASES/download/$GITHUB_REF_NAME/get.sh" | sh
          ~/.local/bin/shoal --version

  promote:
    needs: get
    # A version such as 1.2.3-rc.1 stays a prerelease.
    if: ${{ !contains(github.ref_name, '-') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - run: gh release edit "$GITHUB_REF_NAME" --prerelease=false --latest
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
