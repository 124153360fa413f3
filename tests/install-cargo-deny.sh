#!/usr/bin/env bash
# install-cargo-deny.sh: installs cargo-deny, which checks our dependencies by deny.toml, if it is
# missing: from conda-forge if micromamba is available, and otherwise from crates.io, which takes minutes.
#
# Usage: install-cargo-deny.sh
# Exit status: 0 `cargo deny` works now, 1 it could not be installed.
set -euo pipefail
# A version that conda-forge has, and that the oldest Rust permitted by Cargo.toml can compile.
VERSION=0.19.0

cargo deny --version >/dev/null 2>&1 && exit 0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
if command -v micromamba >/dev/null &&
  micromamba create --quiet --yes --prefix "$work/tools" --channel conda-forge "cargo-deny=$VERSION"; then
  install -D "$work/tools/bin/cargo-deny" "${CARGO_HOME:-$HOME/.cargo}/bin/cargo-deny"
  exit 0
fi
echo "install-cargo-deny.sh: compiling cargo-deny $VERSION" >&2
# Not among our own build files: cargo then deletes what it compiled.
env -u CARGO_TARGET_DIR CARGO_PROFILE_DEV_DEBUG=0 \
  cargo install cargo-deny --version "$VERSION" --locked --debug --quiet || {
  echo "install-cargo-deny.sh: cargo-deny is missing and could not be installed; with access to" >&2
  echo "crates.io, run: cargo install cargo-deny --version $VERSION --locked" >&2
  exit 1
}
