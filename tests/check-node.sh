#!/usr/bin/env bash
# check-node.sh: checks that npm exists, and that Node.js is as new as FOLDER/package.json requires.
#
# Usage: check-node.sh FOLDER
# Exit status: 0 both are usable, 1 they are not.
set -euo pipefail
minimum=$(sed -n 's/^ *"node": ">=\([0-9]*\)"$/\1/p' "$1/package.json")
found=$(node --version 2>/dev/null) || found=none
if [[ $found =~ ^v([0-9]+)\. ]] && ((BASH_REMATCH[1] >= ${minimum:?$1/package.json has no engines.node})) &&
  command -v npm >/dev/null; then
  exit 0
fi
echo "check-node.sh: Node.js $minimum or later is needed, with npm (found Node.js: $found)." >&2
echo "check-node.sh: install it from https://nodejs.org or conda-forge, and put it in PATH." >&2
exit 1
