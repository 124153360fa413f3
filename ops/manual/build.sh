#!/usr/bin/env bash
# build.sh: builds the manual as a searchable site in target/manual, and checks its links.
#
# mdBook is installed into leasehold/manual of the cache: from conda-forge if micromamba is
# available, and otherwise from crates.io.
set -euo pipefail
cd "$(dirname "$0")/../.."
MDBOOK=0.5.2
MERMAID=0.17.0
tools=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/manual/$MDBOOK-$MERMAID
site=$PWD/target/manual
PATH=$tools/bin:$PATH

command -v python3 >/dev/null || tests/install-packages.sh python
if [ ! -e "$tools/installed" ]; then
  echo "build.sh: installing mdBook $MDBOOK into $tools" >&2
  rm -rf "$tools"
  if command -v micromamba >/dev/null; then
    micromamba create --quiet --yes --prefix "$tools" --channel conda-forge \
      "mdbook=$MDBOOK" "mdbook-mermaid=$MERMAID"
  else
    tests/install-packages.sh build
    tests/install-toolchain.sh
    . storage/build-env.sh
    env -u CARGO_TARGET_DIR CARGO_PROFILE_DEV_DEBUG=0 cargo install --locked --debug --quiet \
      --root "$tools" "mdbook@$MDBOOK" "mdbook-mermaid@$MERMAID"
  fi
  touch "$tools/installed"
fi

book=$(mktemp -d)
trap 'rm -rf "$book"' EXIT
cp ops/manual/book.toml "$book"
python3 -B ops/manual/collect.py "$book/src"
RUST_LOG=warn mdbook-mermaid install "$book"
MDBOOK_LOG=warn mdbook build "$book" --dest-dir "$site"
python3 -B ops/manual/check_links.py "$site"
echo "Open $site/index.html in a browser."
