# Leasehold. `make demo` and `make test` do everything by themselves on a fresh Debian machine.

# Outside the clone, so that dependencies are compiled once for all clones; it need not exist.
CACHE := $(if $(XDG_CACHE_HOME),$(XDG_CACHE_HOME),$(HOME)/.cache)
export CARGO_TARGET_DIR ?= $(CACHE)/leasehold/target
# Where rustup puts cargo; a shell that was open before the installation does not know.
export PATH := $(HOME)/.cargo/bin:$(PATH)

# Runs a command with the cached RocksDB, which it compiles first if need be.
WITH_ROCKSDB := storage/with-rocksdb.sh
CARGO := storage/bin/cargo

DEMO_OPTIONS ?=
PACKAGES ?= target/packages
BENCH_OPTIONS ?= --page docs/develop/performance.md
# A commit that `make bench` measures in the same turns; none: no comparison.
BASELINE ?=
SCHEMATHESIS_OPTIONS ?=
# How far `make simulate` goes, and from which seed on.
SIMULATE_STEPS ?= 40000000
SIMULATE_FIRST ?= 1
SIMULATE_SEEDS ?= 1000
# Names of mutations; none: all.
MUTATIONS ?=
# How long `make soak` takes, and the seed of what happens; none: a new one.
SOAK_SECONDS ?= 3600
SOAK_SEED ?=
# How many configurations `make imports` generates for each server, and the seed of the first one.
IMPORT_COUNT ?= 700
IMPORT_SEED ?= 1
# A folder for pictures of the console; none: no pictures.
CONSOLE_PICTURES ?=
# Seconds of each fuzz target, and their names (the folders in tests/fuzz/corpus); none: all.
FUZZ_SECONDS ?= 60
FUZZ_TARGETS ?=

.PHONY: help toolchain compilers build demo package test simulate mutations endurance soak upgrade fuzz schemathesis
.PHONY: imports machines console audit bench alerts lint fix shell

help:
	@echo "make demo    build, then run a pair and a witness with clients (DEMO_OPTIONS=...); as root the"
	@echo "             clients are behind an access concentrator"
	@echo "make package packages, archives and a container image, in the folder PACKAGES=target/packages"
	@echo "             (TRAINING=no compiles once instead of twice, and gives a slower server)"
	@echo "make test    everything that CI runs"
	@echo "make simulate  the rules of availability under every fault"
	@echo "             (SIMULATE_STEPS=..., SIMULATE_SEEDS=..., SIMULATE_FIRST=...)"
	@echo "make mutations  breaks each rule in a copy of the source, and checks that a test notices"
	@echo "             (MUTATIONS=... chooses some by name)"
	@echo "make endurance  what takes an hour: disks that hang, 200 kills, a day without the partner"
	@echo "make alerts  every alert is fired by its fault, seen by a real Prometheus; needs root"
	@echo "make soak    an hour of faults, upgrades and attacks under load; needs root"
	@echo "             (SOAK_SECONDS=..., SOAK_SEED=...)"
	@echo "make imports  2,100 generated configurations of dhcpd, Kea and dnsmasq give the same replies"
	@echo "             after an import; needs root (IMPORT_COUNT=..., IMPORT_SEED=...)"
	@echo "make machines  the packages on Debian 12 with its own kernel, in QEMU; needs root"
	@echo "make upgrade  builds fc4ce52, and upgrades clusters from it under load and faults; needs root"
	@echo "make fuzz    fuzzes every parser of untrusted input"
	@echo "             (FUZZ_SECONDS=..., FUZZ_TARGETS=... chooses some by name)"
	@echo "make schemathesis  calls the HTTP API in 5,000 right and wrong ways, and by a generated client;"
	@echo "             needs PyPI (SCHEMATHESIS_OPTIONS=...)"
	@echo "make console  uses the console in Chromium as people do (CONSOLE_PICTURES=... is a folder for"
	@echo "             pictures of all screens)"
	@echo "make audit   known weaknesses of our dependencies; needs github.com"
	@echo "make bench   measures speed beside ISC Kea and dhcpd, and writes docs/develop/performance.md; needs"
	@echo "             root (BASELINE=COMMIT compares with that commit; BENCH_OPTIONS=--help lists other parts)"
	@echo "make lint    formatting, clippy, and the linters of other languages, read-only"
	@echo "make fix     format, and let clippy mend what it can"
	@echo "make shell   a shell in which plain cargo uses the same RocksDB and target folder as make"

toolchain:
	@tests/install-toolchain.sh

compilers: toolchain
	@tests/install-packages.sh build

# The example makes cargo choose the same features of all crates as for tests: both are one build.
build: compilers
	$(CARGO) build --locked --workspace --bins --example guard

demo: compilers
	@[ "$$(id -u)" != 0 ] || tests/install-packages.sh demo
	$(CARGO) build --locked --workspace --bin leasehold --bin leasehold-relay --example guard
	$(CARGO_TARGET_DIR)/debug/leasehold demo $(DEMO_OPTIONS)

package: compilers
	@tests/install-packages.sh rpm
	ops/deploy/build.sh
	ops/deploy/package.sh $(CARGO_TARGET_DIR)/programs $(PACKAGES)

test: compilers
	$(WITH_ROCKSDB) tests/run.sh

simulate: toolchain
	SIMULATE_STEPS=$(SIMULATE_STEPS) SIMULATE_FIRST=$(SIMULATE_FIRST) SIMULATE_STORY_SEEDS=2000 \
	  $(CARGO) test --release --locked --workspace --test simulation -- --nocapture
	SIMULATE_SEEDS=$(SIMULATE_SEEDS) SIMULATE_FIRST=$(SIMULATE_FIRST) \
	  $(CARGO) test --release --locked --workspace --test simulated -- --nocapture openraft_simulation

mutations: toolchain
	$(CARGO) run --release --locked --package tests --bin leasehold-mutations -- $(MUTATIONS)

endurance: build
	LEASEHOLD_LONG=1 $(CARGO) test --release --locked --workspace --test cluster -- --nocapture \
	  kill_loop day_alone damage advised_buffer
	LEASEHOLD_LONG=1 $(CARGO) test --release --locked --workspace --test availability -- "disk hangs"

soak: build
	SOAK_SECONDS=$(SOAK_SECONDS) SOAK_SEED=$(SOAK_SEED) $(WITH_ROCKSDB) tests/run.sh soak

imports: build
	IMPORT_COUNT=$(IMPORT_COUNT) IMPORT_SEED=$(IMPORT_SEED) tests/run.sh packages imports

upgrade: build
	$(WITH_ROCKSDB) tests/run.sh upgrade

machines: build
	tests/run.sh packages machines

alerts: build
	tests/run.sh alerts

fuzz: toolchain
	$(WITH_ROCKSDB) tests/fuzz/run.sh $(FUZZ_SECONDS) $(FUZZ_TARGETS)

schemathesis: build
	tests/schemathesis/run.sh $(SCHEMATHESIS_OPTIONS)

console: build
	tests/console/run.sh $(CONSOLE_PICTURES)

audit: toolchain
	tests/run.sh audit

bench: toolchain
	BASELINE='$(BASELINE)' tests/bench/run.sh $(BENCH_OPTIONS)

lint: toolchain
	$(WITH_ROCKSDB) tests/run.sh lint

fix: toolchain
	cargo fmt --all
	$(CARGO) clippy --release --workspace --all-targets --fix --allow-dirty --allow-staged
	cargo fmt --all

shell: toolchain
	@$(WITH_ROCKSDB) "$${SHELL:-bash}"
