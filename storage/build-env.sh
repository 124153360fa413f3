# shellcheck shell=bash
# build-env.sh: selects the Rust toolchain, and limits cargo's jobs to the available memory.
# The Makefile and every script that runs cargo source it. It installs and writes nothing.
#
# The toolchain is the first of these that satisfies rust-version in Cargo.toml: the one in PATH,
# rustup's, and the private one that tests/install-toolchain.sh puts into the cache.

LEASEHOLD_CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold
MINIMUM_RUST=$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' "$(dirname "${BASH_SOURCE[0]}")/../Cargo.toml")
PINNED_RUST=$MINIMUM_RUST
[[ $PINNED_RUST == *.*.* ]] || PINNED_RUST+=.0
PRIVATE_RUST=$LEASEHOLD_CACHE/rust/$PINNED_RUST
# Peak memory of rustc or the linker for the largest crates of the dev profile.
KIB_PER_CARGO_JOB=$((1536 * 1024))
# Peak memory of the tests and their servers, for each core that `make test` uses, with a margin.
# shellcheck disable=SC2034 # The Makefile uses it.
KIB_PER_TEST_CORE=$((768 * 1024))

# Asks rustc, because `cargo` may be storage/bin/cargo, which compiles RocksDB first.
rust_is_usable() {
  local rustc version
  rustc=$(command -v rustc) && command -v cargo >/dev/null || return 1
  # Running a rustup proxy would create ~/.rustup, or download a toolchain into it.
  [[ ! $rustc -ef ${rustc%/*}/rustup || -d ${RUSTUP_HOME:-$HOME/.rustup} ]] || return 1
  version=$(RUSTUP_AUTO_INSTALL=0 "$rustc" --version 2>/dev/null) || return 1
  [[ $version =~ ^rustc\ ([0-9.]+) ]] &&
    printf '%s\n' "$MINIMUM_RUST" "${BASH_REMATCH[1]}" | sort --version-sort --check=quiet
}

use_private_rust() {
  export RUSTUP_TOOLCHAIN=$PINNED_RUST
  export RUSTUP_HOME=$PRIVATE_RUST/rustup CARGO_HOME=$PRIVATE_RUST/cargo
  PATH=$CARGO_HOME/bin:$PATH
}

select_rust() {
  local folder rustup_bin=${CARGO_HOME:-$HOME/.cargo}/bin
  if ! rust_is_usable; then
    # PATH lacks this folder under sudo, and in a shell that is older than the installation.
    if PATH=$rustup_bin:$PATH rust_is_usable; then
      PATH=$rustup_bin:$PATH
    elif [ -e "$PRIVATE_RUST/installed" ]; then
      use_private_rust
    fi
  fi
  # If its folder were absent, rustup's line in the profile would put it first in `make shell`.
  for folder in "$rustup_bin" "$LEASEHOLD_CACHE/tools/bin"; do
    [[ :$PATH: == *":$folder:"* ]] || PATH+=:$folder
  done
}

# available_kib [ROOT]: in a container, /proc/meminfo describes the host, and the limit is that of
# a control group or one of its parents. Tests pass a ROOT with their own /proc and /sys.
# shellcheck disable=SC2120
available_kib() {
  local root=${1:-} kib controllers group mount file limit
  kib=$(sed -n 's/^MemAvailable: *\([0-9]*\) kB$/\1/p' "$root/proc/meminfo" 2>/dev/null) || true
  [ -n "$kib" ] || return 1
  [ ! -r "$root/proc/self/cgroup" ] || while IFS=: read -r _ controllers group; do
    case ,$controllers, in
      ,,) mount=$root/sys/fs/cgroup ;;
      *,memory,*) mount=$root/sys/fs/cgroup/memory ;;
      *) continue ;;
    esac
    while true; do
      for file in "$mount$group"/memory.{max,high,limit_in_bytes}; do
        [ -r "$file" ] || continue
        read -r limit <"$file" || continue
        if [[ $limit =~ ^[0-9]+$ ]] && ((limit / 1024 < kib)); then kib=$((limit / 1024)); fi
      done
      [[ $group == /?* ]] || break
      group=${group%/*}
    done
  done <"$root/proc/self/cgroup"
  echo "$kib"
}

# jobs_that_fit KIB_PER_JOB: prints one job for each core, or fewer if memory is short.
jobs_that_fit() {
  local jobs kib
  jobs=$(nproc)
  if kib=$(available_kib) && ((kib / $1 < jobs)); then jobs=$((kib / $1)); fi
  echo $((jobs < 1 ? 1 : jobs))
}

# CARGO_BUILD_JOBS would override build.jobs in the user's configuration files.
cargo_config_sets_jobs() {
  local folder=$PWD/ files=("${CARGO_HOME:-$HOME/.cargo}"/config{,.toml})
  while [[ $folder == */* ]]; do
    folder=${folder%/*}
    files+=("$folder"/.cargo/config{,.toml})
  done
  grep -qsE '^\s*(build\.)?jobs\s*=' "${files[@]}"
}

limit_cargo_jobs() {
  local jobs
  [ -z "${CARGO_BUILD_JOBS:-}" ] || return 0
  jobs=$(jobs_that_fit $KIB_PER_CARGO_JOB)
  if ((jobs < $(nproc))) && ! cargo_config_sets_jobs; then export CARGO_BUILD_JOBS=$jobs; fi
}

select_rust
limit_cargo_jobs
