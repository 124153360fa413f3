#!/usr/bin/env bash
# install-toolchain.sh: installs a private Rust toolchain into the cache, unless the user's own is
# new enough. It never changes the user's Rust. storage/build-env.sh selects between the two.
#
# Usage: install-toolchain.sh      (after `install-packages.sh build`, which provides curl)
# Exit status: 0 a toolchain is ready, 1 none could be installed.
set -euo pipefail
cd "$(dirname "$0")/.."
. storage/build-env.sh
INSTALLER=https://sh.rustup.rs
folder=$PRIVATE_RUST

say() { echo "install-toolchain.sh: $*" >&2; }

download_and_install() {
  curl --proto '=https' --tlsv1.2 --silent --show-error --fail --max-time 60 \
    --output "$folder/rustup-init.sh" "$INSTALLER" || return 1
  # /tmp may forbid programs. The installer's output would advise editing the shell profile.
  TMPDIR=$folder RUSTUP_INIT_SKIP_PATH_CHECK=yes sh "$folder/rustup-init.sh" -y --no-modify-path \
    --default-toolchain "$PINNED_RUST" --profile minimal --component clippy --component rustfmt \
    </dev/null >"$folder/log" 2>&1 && return
  tail "$folder/log" >&2
  return 1
}

rust_is_usable && exit 0

# All clones share the cache.
mkdir -p "$(dirname "$folder")"
exec 9>"$folder.lock"
flock --nonblock 9 || { say "waiting for another installation of Rust" && flock 9; }
use_private_rust
# Otherwise, a rustc further down in PATH could answer for one that is missing here.
is_complete() { [ -x "$CARGO_HOME/bin/rustc" ] && rust_is_usable; }
[ -e "$folder/installed" ] && is_complete && exit 0

say "Rust $MINIMUM_RUST or later was not found. Installing a private Rust $PINNED_RUST into $folder"
# An interrupted installation starts again.
rm -f "$folder/installed"
rm -rf "$RUSTUP_HOME" "${CARGO_HOME:?}/bin"
mkdir -p "$folder"
if ! download_and_install || ! is_complete; then
  say "cannot install Rust $PINNED_RUST. Check the connection to $INSTALLER and"
  say "https://static.rust-lang.org and try again, or put Rust $MINIMUM_RUST or later in PATH."
  exit 1
fi
touch "$folder/installed"
