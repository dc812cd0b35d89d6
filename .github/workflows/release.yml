# Publishes a release for a tag: its files, the image for two platforms, and the charts (CONTRIBUTING.md#release).
# It needs the variable REGISTRY: the host of this forge's container registry, which accepts the workflow's token.
name: Release

on:
  push:
    tags: ['v*']

permissions: {}

concurrency: release-${{ github.ref }}

defaults:
  run:
    shell: bash

env:
  REGISTRY: ${{ vars.REGISTRY }}

jobs:
  # This job runs the code of dependencies, so its token can only read.
  build:
    runs-on: ubuntu-24.04 # 26.04 has no package qemu-user-static
    timeout-minutes: 120
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 24
          package-manager-cache: false # another workflow could have written the cache
      - name: Check the tag
        run: |
          version=$(node --print 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ] || [[ $version == *-* ]]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has the version $version. Tag the commit of a release."
            exit 1
          fi
          if [ -z "$REGISTRY" ]; then
            echo "::error::Set the repository's variable REGISTRY to the host of its container registry."
            exit 1
          fi
      - name: Install an emulator for arm64
        run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends qemu-user-static
      - name: Build
        run: |
          export IMAGE_REPOSITORY="$REGISTRY/${GITHUB_REPOSITORY,,}"
          export DOWNLOAD_URL="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME"
          npm run release
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: release/
          compression-level: 0
          retention-days: 7

  publish:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write # the release and its files
      packages: write # the image and the charts
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: release/
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: bash scripts/release/publish.sh
