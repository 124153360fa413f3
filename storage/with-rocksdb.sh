#!/usr/bin/env bash
# with-rocksdb.sh: runs a command so that cargo links a cached RocksDB instead of compiling its own.
#
# Usage: with-rocksdb.sh [--light] COMMAND [ARGUMENT...]
#   --light  use an unoptimized library, which compiles faster; for the dev profile
#
# The crate librocksdb-sys compiles more than 300 files one by one, and most of that time goes into
# parsing the same headers. This script compiles the sources in use with the same options as a few
# large translation units. The library is cached by version, compiler and flags, in
# leasehold/rocksdb of $XDG_CACHE_HOME (default ~/.cache). See docs/develop/decisions/0020.
#
# Environment:
#   ROCKSDB_LIB_DIR  if set, that library is used and nothing is compiled
#   CXX, CXXFLAGS    the compiler (default c++), and more flags, such as -march=native
#   ROCKSDB_JOBS     compilers at a time; default: one for each core, fewer where memory is short
# Exit status: that of COMMAND, or 1 if RocksDB could not be compiled.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=build-env.sh
. "$root/storage/build-env.sh"

UNITS=6
# Optional features that neither the rest of RocksDB nor its C API refers to.
UNUSED='"utilities/(agg_merge|blob_db|cassandra|env_mirror|fault_injection|persistent_cache|'
UNUSED+='simulator_cache|sorted_run_builder)'
# Peak memory of g++ for one unit, with a margin.
KIB_PER_JOB=$((2400 * 1024))

say() { echo "with-rocksdb.sh: $*" >&2; }
fail() {
  say "$@"
  exit 1
}

optimization=-O2
if [ "${1:-}" = --light ]; then
  optimization=-O0
  shift
fi
if [ $# -eq 0 ]; then
  sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2
  exit 2
fi
# A library that an outer run of this script chose may have the other optimization level.
[ -z "${ROCKSDB_LIB_DIR:-}" ] || [ "$ROCKSDB_LIB_DIR" = "${LEASEHOLD_CACHED_ROCKSDB:-}" ] || exec "$@"

read -ra compiler <<<"${CXX:-c++}"
read -ra own_flags <<<"${CXXFLAGS:-}"
# What build.rs of the crate passes on Linux with our one optional feature, lz4.
flags=(-std=c++20 "$optimization" -fPIC -ffunction-sections -fdata-sections -w -include cstdint
  -DNDEBUG=1 -DLZ4=1 -DHAVE_ALIGNED_NEW -DHAVE_UINT128_EXTENSION -DOS_LINUX
  -DROCKSDB_PLATFORM_POSIX -DROCKSDB_LIB_IO_POSIX -DROCKSDB_SCHED_GETCPU_PRESENT
  -DROCKSDB_AUXV_GETAUXVAL_PRESENT -DROCKSDB_FALLOCATE_PRESENT -DROCKSDB_RANGESYNC_PRESENT
  "${own_flags[@]}")

locked_version() { sed -n "/^name = \"$1\"\$/{n;s/^version = \"\(.*\)\"\$/\1/p}" "$root/Cargo.lock"; }

# The folder into which cargo has unpacked a crate.
source_of() {
  local manifest
  manifest=$(grep -o "\"manifest_path\":\"[^\"]*/$1\(-[0-9][^\"/]*\)\?/Cargo.toml\"" <<<"$metadata") ||
    fail "cargo metadata does not list the crate $1"
  manifest=${manifest#*:\"}
  dirname "$manifest"
}

# Prints a line every 15 seconds, until its standard input is closed.
show_progress() {
  local compiled
  while read -r -t 15 || (($? > 128)); do
    compiled=$(find . -name '*.o' | wc -l)
    say "RocksDB: $compiled of $UNITS parts compiled after $SECONDS s"
  done
}

# Leaves librocksdb.a in $folder. Units that an interrupted run has finished are not compiled again.
compile() {
  local host crate lz4 files size unit jobs=${ROCKSDB_JOBS:-$(jobs_that_fit $KIB_PER_JOB)}
  [[ $jobs =~ ^[1-9][0-9]*$ ]] || fail "ROCKSDB_JOBS must be a number of 1 or more, not \"$jobs\""
  (($(available_kib || echo $KIB_PER_JOB) >= KIB_PER_JOB)) ||
    say "less than $((KIB_PER_JOB / 1024)) MiB of memory are free; the compiler may need swap"
  host=$(rustc -vV | sed -n 's/^host: //p')
  metadata=$(cargo metadata --locked --format-version 1 --filter-platform "$host" \
    --manifest-path "$root/Cargo.toml")
  crate=$(source_of librocksdb-sys)
  lz4=$(source_of lz4-sys)
  # The crate has its own build_version.cc; that of RocksDB is made by RocksDB's Makefile.
  mapfile -t files < <(grep -o '[^[:space:]]*\.cc' "$crate/rocksdb_lib_sources.txt" |
    sed 's|^util/build_version.cc$|build_version.cc|')
  ((${#files[@]} > 0)) || fail "$crate/rocksdb_lib_sources.txt lists no source files"

  mkdir -p "$folder/units"
  cd "$folder/units"
  size=$(((${#files[@]} + UNITS - 1) / UNITS))
  for ((unit = 0; unit < UNITS; unit++)); do
    printf '#include "%s"\n' "${files[@]:unit*size:size}" | grep -Ev "$UNUSED" >"$unit.cc"
  done
  say "compiling RocksDB $version into $folder, $jobs of $UNITS parts at a time. This takes some minutes, once."
  # shellcheck disable=SC2016 # The inner shell expands them.
  seq 0 $((UNITS - 1)) | xargs -P "$jobs" -I UNIT_NUMBER \
    bash -c '[ -e "$0.o" ] || { "$@" -c "$0.cc" -o "$0.part" && sync "$0.part" && mv "$0.part" "$0.o"; }' \
    UNIT_NUMBER "${compiler[@]}" "${flags[@]}" -I"$crate" -I"$crate/rocksdb" -I"$crate/rocksdb/include" \
    -I"$crate/rocksdb/third-party/gtest-1.8.1/fused-src" -I"$lz4/liblz4/lib" | show_progress ||
    fail "RocksDB could not be compiled. If the compiler was killed, memory was short: try ROCKSDB_JOBS=1." \
      "Plain \`cargo build\` needs less memory and more time."
  rm -f library.part
  ar crsD library.part ./*.o
  sync library.part
  mv library.part "$folder/librocksdb.a"
  cd "$folder"
  rm -r units
  say "RocksDB: compiled in $SECONDS s"
}

# The flags above are right for this kind of system only. On any other, the crate knows better.
[ "$(uname -s) $(getconf LONG_BIT)" = "Linux 64" ] || exec "$@"

command -v "${compiler[0]}" >/dev/null ||
  fail "there is no C++ compiler \"${compiler[0]}\". Run tests/install-packages.sh build, or set CXX."
version=$(locked_version librocksdb-sys)
[ -n "$version" ] || fail "Cargo.lock has no librocksdb-sys"
# The macros name the compiler's version and target, and show what -march=native means here.
key=$({
  echo "$(locked_version lz4-sys) $UNITS ${compiler[*]} ${flags[*]}"
  "${compiler[@]}" "${own_flags[@]}" -dM -E -x c++ /dev/null | LC_ALL=C sort
} | sha256sum | cut -c 1-16) || fail "${compiler[*]} does not work with CXXFLAGS=${CXXFLAGS:-}"
folder=$(realpath -m "$LEASEHOLD_CACHE/rocksdb/$version-$key")

if [ ! -e "$folder/librocksdb.a" ]; then
  mkdir -p "$folder"
  # All clones share the cache.
  (
    flock --nonblock 9 || { say "waiting for another build of RocksDB" && flock 9; }
    [ -e "$folder/librocksdb.a" ] || compile
  ) 9>"$folder/lock"
fi
LEASEHOLD_CACHED_ROCKSDB=$folder ROCKSDB_LIB_DIR=$folder ROCKSDB_STATIC=1 exec "$@"
