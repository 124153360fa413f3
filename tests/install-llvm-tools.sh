#!/usr/bin/env bash
# install-llvm-tools.sh: prints the folder with the llvm-profdata and llvm-cov that match rustc.
#
# The format of profiles changes between versions of LLVM, and Debian's tools are too old for this
# Rust. If the toolchain lacks rustup's component llvm-tools, a copy of the same toolchain with that
# component is installed into leasehold/llvm-tools of the cache. The user's Rust is not changed.
# Exit status: 0 the folder was printed, 1 the tools could not be installed.
set -euo pipefail
cd "$(dirname "$0")/.."
. storage/build-env.sh
host=$(rustc -vV | sed -n 's/^host: //p')
release=$(rustc -vV | sed -n 's/^release: //p')
tools=$(rustc --print sysroot)/lib/rustlib/$host/bin

if [ ! -x "$tools/llvm-profdata" ]; then
  export RUSTUP_HOME=$LEASEHOLD_CACHE/llvm-tools
  tools=$RUSTUP_HOME/toolchains/$release-$host/lib/rustlib/$host/bin
  mkdir -p "$RUSTUP_HOME"
  # All clones share the cache.
  exec 9>"$RUSTUP_HOME.lock"
  flock 9
  if [ ! -e "$tools/installed" ]; then
    echo "install-llvm-tools.sh: installing llvm-tools of Rust $release into $RUSTUP_HOME" >&2
    rustup toolchain install "$release-$host" --profile minimal --component llvm-tools \
      --no-self-update >&2 || {
      echo "install-llvm-tools.sh: this needs rustup, and a connection to https://static.rust-lang.org." >&2
      exit 1
    }
    touch "$tools/installed"
  fi
fi
echo "$tools"
