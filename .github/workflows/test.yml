name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The suites install Debian's packages, and make network namespaces and containers.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    env:
      XDG_CACHE_HOME: /var/cache/ci
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/cache@v6
        with:
          path: /var/cache/ci/leasehold/rocksdb
          key: rocksdb-${{ hashFiles('Cargo.lock', 'storage/with-rocksdb.sh') }}
          restore-keys: rocksdb-
      - run: rustup component add clippy rustfmt
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # `make lint` installs actionlint with it.
      - uses: mamba-org/setup-micromamba@v3
      - run: .ci/run
