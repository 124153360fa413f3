#!/usr/bin/env bash
# install-npm-packages.sh: installs the packages that FOLDER/package-lock.json pins into the cache,
# and prints the folder that contains their node_modules.
#
# Usage: install-npm-packages.sh FOLDER
set -euo pipefail
version=$(sha256sum <"$1/package-lock.json" | cut -c 1-16)
tools=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/$(basename "$1")/$version
"$(dirname "$0")/check-node.sh" "$1"
mkdir -p "$tools"
# Parallel test runs share the cache.
exec 9>"$tools/lock"
flock 9
if [ ! -e "$tools/installed" ]; then
  cp "$1"/package{,-lock}.json "$tools"
  (cd "$tools" && npm ci --include=dev --ignore-scripts --loglevel=error >/dev/null)
  touch "$tools/installed"
fi
echo "$tools"
