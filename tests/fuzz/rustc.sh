#!/bin/sh
# cargo calls this in place of rustc for our own crates: with the counters that the fuzzer reads,
# with all checks, and with the modules `fuzz`. The other crates are compiled as usual.
# There is no unsafe code in what is fuzzed, so no sanitizer is needed.
# A build script is not linked with the fuzzer, so it cannot have the counters.
case ${CARGO_CRATE_NAME:-} in build_script_*) exec "$@" ;; esac
pass=-Cllvm-args=-sanitizer-coverage
exec "$@" -Cpasses=sancov-module $pass-level=4 $pass-inline-8bit-counters $pass-pc-table \
  $pass-trace-compares -Cdebug-assertions=on -Coverflow-checks=on --cfg fuzzing -Aunused
