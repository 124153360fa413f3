#!/usr/bin/env bash
# run.sh: every test that CI runs, in the order in which a fault is found soonest.
#
# Usage: run.sh [packages] [build] [lint] [unit] [monitoring] [released] [conformance] [abuse]
#        [cluster] [sso] [namespaces] [floods] [imports] [install] [availability] [machines] [alerts] [soak]
#        [upgrade] [audit]
#        (none: all but the last five; parts that are joined with + run two at a time)
#   packages     installs what is missing (install-packages.sh)
#   build        the whole workspace, release
#   lint         formatting and clippy, without warnings; licences and sources of dependencies; the
#                linters of shell, Python and JavaScript (lint/run.sh)
#   unit         unit, contract, tidy and simulation tests of every crate
#   monitoring   the alert rules, as Prometheus reads them
#   released     the stores of released commits open, and none of their names is gone
#   conformance  black box by RFC section, one member on loopback
#   abuse        junk, floods and readers that stop, against one member on loopback
#   cluster      real processes on loopback, killed and restarted; the training of `make package`
#   sso          single sign-on at a real OpenID Connect provider on loopback
#   namespaces   in network namespaces: real DHCP clients, directly and behind a relay agent, and a
#                dissector; the access concentrator with prefixes, and with two clusters; the move
#                from ISC dhcpd or Kea to Leasehold, and back. As root (sudo where that asks for no
#                password), else skipped with a notice
#   floods       in network namespaces, what needs the machine for itself: bursts through a relay
#                agent; a socket that fills up; irregular messages, beside three other servers; the
#                source guard; the concentrator with 10,000 subscribers, and how soon it learns of a
#                release; as root as above
#   imports      imported configurations give the replies of ISC dhcpd, Kea and dnsmasq; as root as
#                above. IMPORT_COUNT=20 are generated for each of them, from IMPORT_SEED=1 on
#   install      the Debian packages on clean machines with systemd, in containers, and the commands of
#                all pages there; lintian; the concentrator on Debian's own kernel, in QEMU; as root
#                as above
#   availability real processes in network namespaces under load, while members are killed, hung, cut
#                off, split, and their clocks and disks fail; as root as above. LEASEHOLD_LONG=1 adds
#                what takes long
#   machines     both packages on Debian 12 with its own kernel, in QEMU; as root as above
#   alerts       each alert is fired by its fault, seen by a real Prometheus; as root as above
#   soak         of the availability suite, only the soak: SOAK_SECONDS=3600 SOAK_SEED=7
#   upgrade      of the availability suite, the upgrades from fc4ce52, which it builds first
#   audit        known weaknesses of dependencies, from a database on github.com. CI does not run
#                it, because the answer changes from one day to the next
# Exit status: 0 all passed (or skipped with a notice), else that of what failed, or 1 for joined parts.
set -euo pipefail
cd "$(dirname "$0")/.."
# The joined parts wait for timers most of the time. The longest one of each group is first.
[ $# -gt 0 ] || set -- packages build lint unit monitoring abuse+released+conformance+sso cluster \
  install+namespaces+imports floods availability

# Debian's packages for the peers are wanted only where their suite can run.
may_be_root() { [ "$(id -u)" = 0 ] || sudo -n true 2>/dev/null; }

for part in "$@"; do
  echo "== $part (after $SECONDS s)"
  case $part in
    *+*)
      # Two parts must not install packages at the same time.
      tests/run.sh packages >/dev/null
      IFS=+ read -ra joined <<<"$part"
      tests/side-by-side.sh "${joined[@]/#/tests/run.sh }"
      ;;
    packages)
      tests/install-packages.sh build
      if may_be_root; then tests/install-packages.sh peers monitoring; fi
      ;;
    # Always the whole workspace, with what only tests need: else cargo would choose other features of
    # some crates, and build everything again that uses them.
    build)
      cargo build --workspace --all-targets --locked
      # The suites that start programs are not among all targets.
      cargo build --workspace --test '*' --locked
      ;;
    lint)
      cargo fmt --all --check
      cargo clippy --workspace --all-targets --locked -- -D warnings
      cargo clippy --workspace --test '*' --locked -- -D warnings
      tests/install-cargo-deny.sh
      cargo deny check licenses bans sources
      tests/lint/run.sh
      tests/lint/run-test.sh
      ;;
    unit)
      tests/install-toolchain-test.sh
      tests/with-rocksdb-test.sh
      cargo test --workspace --locked
      ;;
    monitoring)
      if ! command -v promtool >/dev/null; then
        echo "SKIPPED alert rules: run tests/install-packages.sh monitoring as root" >&2
        continue
      fi
      promtool check rules ops/deploy/alerts.yml
      promtool test rules tests/monitoring/*_test.yml
      ;;
    released | conformance | abuse) cargo test --workspace --locked --test "$part" ;;
    cluster)
      # Its tests mostly wait, so two of them share a core.
      RUST_TEST_THREADS=${RUST_TEST_THREADS:-$((2 * $(nproc)))} \
        cargo test --workspace --locked --test cluster
      "${CARGO_TARGET_DIR:-target}/debug/leasehold-training" --clients 4000
      ;;
    sso) tests/single-sign-on/run.sh ;;
    namespaces | floods | imports | alerts)
      if [ "$(id -u)" = 0 ]; then
        as_root=()
      elif may_be_root; then
        as_root=(sudo -n --preserve-env=CARGO_TARGET_DIR,LEASEHOLD_BIN,LOAD_BIN,RELAY_BIN,STAGES)
      else
        echo "SKIPPED $part: it needs root" >&2
        continue
      fi
      if [ "$part" = alerts ]; then
        "${as_root[@]}" tests/monitoring/alerts.sh
        continue
      fi
      if [ "$part" = imports ]; then
        "${as_root[@]}" python3 -B tests/differential/cases.py
        "${as_root[@]}" python3 -B tests/differential/run.py --count "${IMPORT_COUNT:-20}" --seed "${IMPORT_SEED:-1}"
        continue
      fi
      # Two suites must not install packages at the same time.
      tests/install-packages.sh peers monitoring
      if [ "$part" = namespaces ]; then
        "${as_root[@]}" tests/side-by-side.sh \
          tests/namespaces/{direct,suite,ipv6,moving,prefixes,setup6,clusters,moving6,pair6}.sh
        continue
      fi
      "${as_root[@]}" tests/namespaces/relayed.sh
      "${as_root[@]}" tests/namespaces/irregular.sh
      "${as_root[@]}" tests/namespaces/full_socket.sh
      "${as_root[@]}" tests/namespaces/guard.sh
      "${as_root[@]}" tests/namespaces/concentrator.sh
      "${as_root[@]}" tests/namespaces/downstream.sh
      ;;
    install | machines)
      if ! may_be_root; then
        echo "SKIPPED packages: they need root" >&2
        continue
      fi
      target=${CARGO_TARGET_DIR:-target}
      # The target folder outlives a clone, and the suites expect the packages of one release.
      rm -rf "$target/packages"
      ops/deploy/package.sh "$target/debug" "$target/packages"
      if [ "$(id -u)" = 0 ]; then as_root=(); else as_root=(sudo -n --preserve-env=XDG_CACHE_HOME); fi
      machines=(tests/machines/run.sh "$target/packages" "$target/debug/leasehold-load")
      if [ "$part" = machines ]; then
        "${as_root[@]}" "${machines[@]}"
        continue
      fi
      lintian --allow-root --fail-on error --display-level '>=error' "$target"/packages/*.deb
      "${as_root[@]}" tests/packages/suite.sh "$target/packages"
      "${as_root[@]}" tests/packages/pages.sh "$target/packages"
      "${as_root[@]}" "${machines[@]}" links
      ;;
    availability | soak | upgrade)
      if [ "$(id -u)" != 0 ] && may_be_root; then
        # cargo stays this user's; the tests run as root.
        runner=CARGO_TARGET_$(rustc -vV | sed -n 's/^host: //p' | tr 'a-z-' 'A-Z_')_RUNNER
        export "$runner"="sudo -n --preserve-env=LEASEHOLD_BIN,LEASEHOLD_OLD_BIN,LEASEHOLD_KEEP,LEASEHOLD_LONG,SOAK_SECONDS,SOAK_SEED"
      fi
      only=()
      if [ "$part" = soak ]; then only=(-- soak); fi
      if [ "$part" = upgrade ]; then
        LEASEHOLD_OLD_BIN=$(tests/released/build.sh fc4ce52)
        export LEASEHOLD_OLD_BIN
        only=(-- "upgrade from")
      fi
      cargo test --workspace --locked --test availability "${only[@]}"
      ;;
    audit)
      tests/install-cargo-deny.sh
      cargo deny fetch db || {
        echo "run.sh: NOTHING WAS CHECKED: the advisory database cannot be fetched from" >&2
        echo "github.com. Run this where github.com can be reached." >&2
        exit 1
      }
      cargo deny check --disable-fetch advisories
      ;;
    *)
      sed -n '2,/^set -eu/p' tests/run.sh | sed '$d; s/^# \{0,1\}//' >&2
      exit 2
      ;;
  esac
done
