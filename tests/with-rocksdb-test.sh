#!/usr/bin/env bash
# with-rocksdb-test.sh: storage/with-rocksdb.sh compiles once for each set of flags, survives a
# failure, and passes the command through. A script stands in for the compiler; all other suites run
# on the real library.
set -euo pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unset ROCKSDB_LIB_DIR ROCKSDB_STATIC CXXFLAGS
export XDG_CACHE_HOME="$work/a cache" CXX=$work/compiler CALLS=$work/calls ROCKSDB_JOBS=1

cat >"$CXX" <<'END'
#!/bin/bash
[[ " $* " != *" -dM "* ]] || exec echo "#define VERSION ${VERSION:-1}"
unit=${*: -3:1}
[ "$unit" != "${KILLED:-}" ] || exit 137
cat "$unit" >>"$CALLS"
: >"${*: -1}"
END
chmod +x "$CXX"

library() {
  : >"$CALLS"
  storage/with-rocksdb.sh printenv ROCKSDB_LIB_DIR 2>"$work/said"
}
expect() {
  "${@:2}" || {
    echo "with-rocksdb-test.sh: not true: $1" >&2
    cat "$work/said" >&2
    exit 1
  }
}

first=$(library)
files=$(sort -u "$CALLS" | wc -l)
expect "the library is there" test -e "$first/librocksdb.a"
expect "each file is compiled once" test "$files" -gt 300 -a "$files" = "$(wc -l <"$CALLS")"
expect "the library is used again" test "$(library)" = "$first" -a ! -s "$CALLS"
expect "other flags give another one" test "$(CXXFLAGS=-g library)" != "$first" -a -s "$CALLS"
expect "another compiler does, too" test "$(VERSION=2 library)" != "$first" -a -s "$CALLS"
expect "a given library is kept" test "$(ROCKSDB_LIB_DIR=/given library)" = /given -a ! -s "$CALLS"

light=$(storage/with-rocksdb.sh --light printenv ROCKSDB_LIB_DIR 2>"$work/said")
expect "the light library is another one" test "$light" != "$first" -a -e "$light/librocksdb.a"
mkdir "$work/cargo"
printf '#!/bin/sh\nprintenv ROCKSDB_LIB_DIR\n' >"$work/cargo/cargo"
chmod +x "$work/cargo/cargo"
linked_by() { PATH=$PWD/storage/bin:$work/cargo:$PATH storage/with-rocksdb.sh --light sh -c "cargo $1"; }
for arguments in build "test install" "test --profile dev" "run -- --release"; do
  expect "cargo $arguments links the light library" test "$(linked_by "$arguments")" = "$light"
done
for arguments in "build --release" "build -r" "test --profile checked" "install --path ops"; do
  expect "cargo $arguments links the optimized library" test "$(linked_by "$arguments")" = "$first"
done

expect "the command does not run after a failure" test -z "$(VERSION=3 KILLED=2.cc library)"
expect "the failure has advice" grep -q ROCKSDB_JOBS=1 "$work/said"
before=$(wc -l <"$CALLS")
expect "the next run finishes" test -e "$(VERSION=3 library)/librocksdb.a"
expect "it compiles only the rest" test $((before + $(wc -l <"$CALLS"))) = "$files"

# Stands in for the one command that reads /proc/meminfo.
mkdir "$work/bin"
printf '#!/bin/sh\ncase "$*" in */proc/meminfo) echo 3000000 ;; *) exec %s "$@" ;; esac\n' \
  "$(command -v sed)" >"$work/bin/sed"
chmod +x "$work/bin/sed"
PATH=$work/bin:$PATH ROCKSDB_JOBS='' VERSION=4 library >/dev/null
expect "3 GB are enough for one job only" grep -q " 1 of 6 parts at a time" "$work/said"

status=0
storage/with-rocksdb.sh sh -c 'exit 7' || status=$?
expect "the exit status is that of the command" test $status = 7
echo "with-rocksdb-test.sh: all cases pass"
