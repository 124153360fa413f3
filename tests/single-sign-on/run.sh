#!/usr/bin/env bash
# run.sh: signs in to a member through oidc-provider, an OpenID Connect provider, on loopback.
#
# Installs the provider from npm into leasehold/single-sign-on of the cache.
# Environment: LEASEHOLD_BIN, default: debug/ in the target folder.
# Exit status: 0 everything worked.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
bin=${LEASEHOLD_BIN:-${CARGO_TARGET_DIR:-$here/../../target}/debug/leasehold}
tools=$("$here/../install-npm-packages.sh" "$here")

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
# certificate NAME ARGUMENT...
certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" \
    -keyout "$folder/$1.key" -out "$folder/$1.pem" "${@:2}" 2>"$folder/log" || ! cat "$folder/log"
}
certificate ca
certificate other-ca
certificate provider -CA "$folder/ca.pem" -CAkey "$folder/ca.key" \
  -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1
# The test imports the provider, so it must be beside it.
cp "$here/sign-in.mjs" "$tools"
NODE_EXTRA_CA_CERTS=$folder/ca.pem timeout 180 node "$tools/sign-in.mjs" "$bin" "$folder"
