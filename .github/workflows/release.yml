name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # On Debian 12, the programs need no newer glibc than Enterprise Linux 9 has.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: The tag is the version of Cargo.toml
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: rustup component add clippy rustfmt llvm-tools
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # `make lint` installs actionlint with it.
      - uses: mamba-org/setup-micromamba@v3
      - run: .ci/run
      - run: make package PACKAGES=dist
      - name: The delivered packages work
        run: tests/packages/suite.sh dist
      - run: sha256sum -- * >SHA256SUMS
        working-directory: dist
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: dist

  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: dist
      - name: Make a draft of the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." dist/*
