#!/usr/bin/env bash
# run.sh: calls a member's API as its description (/openapi.json) permits, and in many wrong ways, with
# Schemathesis from PyPI. Before that, a client made by openapi-python-client changes subnets and hosts.
#
# Usage: run.sh [OPTION...]   (options of `schemathesis run`, such as --include-path /v1/leases)
# Checks: no call fails inside the member, and each response has a status, headers and a body that the
# description has.
# Environment: LEASEHOLD_BIN, default: debug/ in the target folder; KEEP=1 keeps the work folder.
# Exit status: 0 all checks passed; else that of what failed.
set -euo pipefail
VERSION=4.32.5
here=$(cd "$(dirname "$0")" && pwd)
bin=${LEASEHOLD_BIN:-${CARGO_TARGET_DIR:-$here/../../target}/debug/leasehold}
tools=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/schemathesis-$VERSION
if [ ! -x "$tools/bin/schemathesis" ]; then
  python3 -m venv "$tools"
  "$tools/bin/pip" install --quiet "schemathesis==$VERSION"
fi
GENERATOR_VERSION=0.29.1
generator=${tools%/*}/openapi-python-client-$GENERATOR_VERSION
if [ ! -x "$generator/bin/openapi-python-client" ]; then
  python3 -m venv "$generator"
  "$generator/bin/pip" install --quiet "openapi-python-client==$GENERATOR_VERSION"
fi

work=$(mktemp -d)
member=
finish() {
  status=$?
  if [ -n "$member" ]; then kill "$member" && wait "$member" || true; fi
  if [ "$status" != 0 ]; then tail -n 20 "$work/member.log" >&2 || true; fi
  if [ -n "${KEEP:-}" ]; then echo "run.sh: kept $work" >&2; else rm -rf "$work"; fi
  exit "$status"
}
trap finish EXIT
trap 'exit 143' TERM INT

# Loopback has addresses enough for several runs at a time.
address=127.15.$((RANDOM % 256)).$((RANDOM % 254 + 1))
export LEASEHOLD_DATA=$work/data
cat >"$work/member.toml" <<CONF
[member]
id = 1
name = "a"
data_dir = "$LEASEHOLD_DATA"
[dhcp]
listen = ["$address:6767"]
server_id = "$address"
[peer]
listen = "$address:6747"
[admin]
listen = "$address:6780"
CONF
cat >"$work/network.toml" <<'CONF'
[options]
routers = { send = "never" }
ntp-servers = ["10.20.0.123"]
[[class]]
name = "gold"
match = "known"
[[subnet]]
prefix = "10.20.0.0/16"
pools = ["10.20.1.0-10.20.1.250"]
[[subnet]]
prefix = "10.20.0.0/16"
vpn = "blue"
pools = ["10.20.1.0-10.20.1.250"]
[[subnet]]
prefix = "10.21.0.0/24"
name = "lab"
pools = ["10.21.0.50-10.21.0.99"]
CONF
cat >"$work/hosts.jsonl" <<'CONF'
{"name":"modem-7","mac":"00:16:3e:00:00:07","address":"10.20.1.7","classes":["gold"]}
{"name":"line 8","subnet":"10.20.0.0/16","circuit-id":"eth 1/1:8","options":{"routers":["10.20.0.1"]}}
CONF
cat >"$work/leases.jsonl" <<'CONF'
{"ip":"10.20.1.9","mac":"00:16:3e:00:00:09","client_id":"0100163e000009","hostname":"x","relay_agent_information":"01026161"}
{"ip":"10.20.1.10","mac":"32/","client_id":"ff01"}
{"ip":"10.20.1.9","vpn":"blue","mac":"00:16:3e:00:00:09"}
CONF

"$bin" serve --config "$work/member.toml" >"$work/member.log" 2>&1 &
member=$!
for _ in {1..100}; do
  if "$bin" cluster status >/dev/null 2>&1; then break; fi
  sleep 0.1
done
"$bin" cluster init >/dev/null
"$bin" config apply --yes --message "first" "$work/network.toml" >/dev/null
"$bin" host import "$work/hosts.jsonl"
"$bin" lease import "$work/leases.jsonl"
# The calls remove every other token.
TOKEN=$(sed 's/.* //' "$LEASEHOLD_DATA/authorization")
export TOKEN

cd "$work"
# It warns about each body that may also be CSV or TOML, and uses the JSON form.
PATH=$generator/bin:$PATH openapi-python-client generate --url "http://$address:6780/openapi.json" \
  --meta none --output-path generated >generator.log 2>&1 || { cat generator.log >&2; exit 1; }
PYTHONPATH=$work "$generator/bin/python" -B "$here/generated_client.py" "http://$address:6780"
"$tools/bin/schemathesis" --config-file "$here/schemathesis.toml" run "$@" \
  "http://$address:6780/openapi.json"
kill -0 "$member"
"$bin" cluster status >/dev/null
