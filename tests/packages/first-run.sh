#!/usr/bin/env bash
# first-run.sh: runs the set-up steps of `make demo` and `make test` in a clean Debian 13 that has
# the distribution's Rust, and checks that they only add. It does not compile Leasehold.
#
# A copy of this machine's toolchain stands in for the download of Rust.
# Needs root or passwordless sudo, mmdebstrap, Debian's mirror and crates.io.
# KEEP=1 keeps the work folder.
# shellcheck disable=SC2016 # The shell in the new root expands them.
set -euo pipefail
cd "$(dirname "$0")/../.."
. storage/build-env.sh
if [ "${1:-}" != --unshared ]; then
  as_root=()
  [ "$(id -u)" = 0 ] || as_root=(sudo -n --preserve-env=KEEP)
  # Under sudo, rustup would not find the user's toolchain.
  exec "${as_root[@]}" env PATH="$(rustc --print sysroot)/bin:$PATH:/usr/sbin" \
    unshare --mount tests/packages/first-run.sh --unshared
fi
work=$(mktemp -d)
root=$work/root
trap 'umount -q "$root"/{proc,opt/rust} || true; [ -n "${KEEP:-}" ] || rm -rf --one-file-system "$work"' EXIT

# as USER SCRIPT
as() {
  local home=/home/$1
  [ "$1" != root ] || home=/root
  chroot --userspec="$1:$1" "$root" env -i --chdir=/source HOME="$home" \
    PATH=/usr/local/bin:/usr/sbin:/usr/bin bash -ec "$2" </dev/null >"$work/said" 2>&1
}
not() { ! "$@"; }
said() { grep -q -- "$1" "$work/said"; }
expect() {
  if ! "${@:2}"; then
    tail -n 30 "$work/said"
    echo "FAIL  $1"
    exit 1
  fi
  echo "ok    $1"
}
packages() { chroot "$root" dpkg-query -W -f '${Package} ${Version} ${Status}\n' | sort; }
is_unchanged() { [ "$(packages)" = "$1" ]; }
has_only_grown() { ! comm -23 <(echo "$1") <(packages) | grep .; }
homes() { find "$root"/{root,home} -name .cache -prune -o -type f -exec sha256sum {} + | sort; }
SET_UP='make compilers; tests/install-packages.sh test demo'

mmdebstrap --quiet --variant=minbase --include=rustc,cargo,make trixie "$root"
mkdir -p "$root"/{source,opt/rust}
mount -t proc proc "$root/proc"
mount --bind -o ro "$(rustc --print sysroot)" "$root/opt/rust"
cp -r --parents Makefile Cargo.{toml,lock} storage/{bin,*.sh} tests/*.sh "$root/source"
chmod -R a+rX "$root/source"
as root 'useradd --create-home user; apt-mark hold make'

# Put in place only after the packages, so that the real curl must be installed too.
cat >"$work/curl" <<'END'
#!/bin/sh
while [ "$1" != --output ]; do shift; done
echo 'mkdir -p "$RUSTUP_HOME" "$CARGO_HOME/bin"
ln -s /opt/rust/bin/rustc /opt/rust/bin/cargo "$CARGO_HOME/bin"' >"$2"
END
before=$(packages) homes_before=$(homes)

expect "a user without sudo is stopped" not as user 'make test'
cat "$work/said"
command=$(grep '^  sh -c' "$work/said")
expect "and gets one command" test "$(wc -l <<<"$command")" = 1
expect "no package has changed" is_unchanged "$before"

mkdir -p "$root/tmp/other/DEBIAN"
printf '%s\n' 'Package: other' 'Version: 1' 'Architecture: all' 'Maintainer: none' 'Description: none' \
  >"$root/tmp/other/DEBIAN/control"
as root 'dpkg-deb --build /tmp/other; dpkg --unpack /tmp/other.deb'
unfinished=$(packages)
expect "an unfinished installation stops the set-up" not as root "$SET_UP"
expect "with advice" said 'dpkg --configure -a'
expect "and stays unfinished" is_unchanged "$unfinished"
as root 'dpkg --configure -a'

expect "root installs the tools" as root 'tests/install-packages.sh build test demo'
cat "$work/said"
for package in $(sed -n 's/.*installing with apt-get: //p' "$work/said" | tr ' ' '\n' | grep -vx iproute2); do
  expect "the user's command also had $package" grep -qwF -- "$package" <<<"$command"
done
install "$work/curl" "$root/usr/local/bin"
expect "root gets a private toolchain" as root "$SET_UP"
cat "$work/said"
expect "no package was removed, upgraded or released from hold" has_only_grown "$before"
after=$(packages)
echo "Packages before: $(wc -l <<<"$before"). After: $(wc -l <<<"$after")."
expect "the user now needs no root" as user "$SET_UP"
expect "a second run succeeds" as root "$SET_UP"
expect "and says nothing" test ! -s "$work/said"
expect "and installs nothing" is_unchanged "$after"
expect "the home folders changed only in .cache" test "$(homes)" = "$homes_before"
expect "rustc is still Debian's" as user 'rustc --version | grep -F " 1.85."'
expect "make shell has the private one" as user 'SHELL=bash make shell <<<"rustc --print sysroot | grep ^/opt/rust"'

# bindgen in the version and mode that librocksdb-sys uses, and C++20 with the standard library.
sample=$root/home/user/sample
mkdir -p "$sample"/{src,.cargo}
cp Cargo.lock "$sample"
cat >"$sample/Cargo.toml" <<'END'
[package]
name = "sample"
edition = "2024"
[build-dependencies]
bindgen = { version = "*", default-features = false, features = ["runtime"] }
cc = "*"
END
printf '#include <%s.h>\n' stdbool stddef stdint >"$sample/sample.h"
echo 'size_t count(void);' >>"$sample/sample.h"
cat >"$sample/sample.cc" <<'END'
#include <span>
#include <vector>
extern "C" size_t count() { std::vector<int> all(3); return std::span(all).size(); }
END
cat >"$sample/build.rs" <<'END'
fn main() {
    cc::Build::new().cpp(true).std("c++20").file("sample.cc").compile("sample");
    let bindings = bindgen::builder().header("sample.h").allowlist_function("count").generate();
    bindings.unwrap().write_to_file("src/bindings.rs").unwrap();
}
END
echo 'include!("bindings.rs"); fn main() { assert_eq!(unsafe { count() }, 3); }' >"$sample/src/main.rs"
(cd "$sample" && CARGO_HOME=$work/cargo-home cargo vendor --quiet)
printf '[source]\ncrates-io.replace-with = "vendor"\nvendor.directory = "vendor"\n' >"$sample/.cargo/config.toml"
as root 'chown -R user: /home/user/sample'
expect "a crate with bindgen and C++20 builds and runs" \
  as user '. storage/build-env.sh; cd ~/sample; cargo run --offline --quiet'
