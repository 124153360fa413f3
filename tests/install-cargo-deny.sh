#!/usr/bin/env bash
# install-cargo-deny.sh: installs cargo-deny into leasehold/tools of the cache, unless `cargo deny`
# already works. It comes from conda-forge if micromamba is available, and otherwise from crates.io,
# which takes minutes. storage/build-env.sh adds the folder to PATH.
#
# Exit status: 0 `cargo deny` works, 1 it could not be installed.
set -euo pipefail
cd "$(dirname "$0")/.."
. storage/build-env.sh
# A version that conda-forge has, and that the oldest Rust permitted by Cargo.toml can compile.
VERSION=0.19.0
tools=$LEASEHOLD_CACHE/tools

cargo deny --version >/dev/null 2>&1 && exit 0
mkdir -p "$tools/bin"
# On the same file system, so that the program appears atomically.
work=$(mktemp -d "$tools/new.XXXXXX")
trap 'rm -rf "$work"' EXIT

from_conda_forge() {
  command -v micromamba >/dev/null &&
    micromamba create --quiet --yes --prefix "$work/root" --channel conda-forge "cargo-deny=$VERSION"
}

# Without our target folder, cargo deletes its build files afterwards.
from_crates_io() {
  env -u CARGO_TARGET_DIR CARGO_PROFILE_DEV_DEBUG=0 \
    cargo install cargo-deny --version "$VERSION" --locked --debug --quiet --root "$work/root"
}

echo "install-cargo-deny.sh: installing cargo-deny $VERSION into $tools" >&2
from_conda_forge || from_crates_io || {
  echo "install-cargo-deny.sh: cannot install cargo-deny. Check the connection to crates.io." >&2
  exit 1
}
install "$work/root/bin/cargo-deny" "$work/cargo-deny"
mv "$work/cargo-deny" "$tools/bin"
