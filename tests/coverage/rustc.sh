#!/usr/bin/env bash
# cargo calls this in place of rustc for our own crates, to add the coverage counters. Relocating
# them lets a process count in its profile file, so the counts of a killed server are not lost.
# Some versions of sh would drop the variable CARGO_BIN_EXE_leasehold-relay, because of its name.
case ${CARGO_CRATE_NAME:-} in build_script_*) exec "$@" ;; esac
exec "$@" -Cinstrument-coverage -Cllvm-args=-runtime-counter-relocation
