#!/usr/bin/env bash
# run-test.sh: run.sh passes clean and exempt files, and finds a fault in a new file of each kind.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -r --parents tests/lint tests/{check-node,install-packages}.sh storage/build-env.sh Cargo.toml \
  tests/fuzz/run.sh ops/console .gitignore docs/reference/openapi.json "$work"
sed -i -n '\,^tests/fuzz/run.sh$,p' "$work/tests/lint/exempt.txt"
cd "$work"
git init --quiet

echo 'def twice(number: int) -> int: return 2 * number' >ops/new.py
echo 'def twice(number): return 2 * number' >tests/new_test.py
tests/lint/run.sh

cat >tests/quotes.sh <<'END'
#!/bin/sh
rm $1
END
cp tests/quotes.sh ops/postinst
echo 'import os' >tests/unused.py
echo 'def twice(number): return 2 * number' >ops/untyped.py
echo 'undefined_function();' >tests/undefined.js
echo 'export const twice = number => 2 * number;' >ops/console/files/untyped.js
# A field of the API that the console uses.
sed -i 's/"all_served"/"renamed"/' docs/reference/openapi.json
echo tests/deleted.sh >>tests/lint/exempt.txt
if said=$(tests/lint/run.sh 2>&1); then
  echo "run-test.sh: faulty files have passed" >&2
  exit 1
fi
for expected in "failed: "{shellcheck,ruff,mypy,eslint,prettier,tsc,exempt.txt} tests/{quotes.sh,unused.py,undefined.js} \
  ops/{postinst,untyped.py,console/files/untyped.js} "'all_served' does not exist"; do
  if [[ $said != *"$expected"* ]]; then
    printf 'run-test.sh: "%s" is missing in:\n%s\n' "$expected" "$said" >&2
    exit 1
  fi
done
echo "run-test.sh: each linter finds its fault"
