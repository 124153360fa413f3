# shellcheck shell=bash
# shellcheck disable=SC2154 # machines.sh and site.sh set the variables.
# containers.sh: runs the services of the Compose file from our image under systemd-nspawn, without a Docker engine.
# Source it after site.sh.

project=$work/compose
cp -r "$repository/ops/deploy/compose" "$project"
unpack_image "$work/image"
for name in "${members[@]}"; do
  connect_host "$name-c" "${ipv4[$name]##*.}" eth0
  echo "${ipv4[$name]} $name" >>"$work/image/etc/hosts"
done
connect_host script-c 4 eth0

# up SERVICE...
up() {
  local name arguments
  for name in "$@"; do
    mapfile -d '' arguments < <(/usr/bin/python3 "$repository/tests/packages/compose_service.py" \
      "$project/compose.yaml" "$name")
    systemd-nspawn --quiet --register=no --keep-unit --directory="$work/image" --volatile=overlay \
      --network-namespace-path="/run/netns/$lab-$name-c" "${arguments[@]}" </dev/null >"$work/$name-c.out" 2>&1 &
    until_true pgrep -P $! -x leasehold
    pgrep -P $! -x leasehold >"$work/$name-c.leader"
  done
}
# down SERVICE...
down() {
  local name
  for name in "$@"; do halt "$name-c" TERM; done
}
inside() { nsenter --target "$(cat "$work/$1-c.leader")" --all -- /usr/bin/leasehold "${@:2}"; }

# Stands in for the page's `docker` commands.
docker() {
  case "$1 $2" in
    "run --rm") "$work/image/usr/bin/leasehold" "${@:6:$#-6}" "${4%%:*}" ;;
    "compose up")
      up "${members[@]}"
      until_true inside dhcp-a cluster can-stop
      ;;
    "compose exec")
      [ "$3" != -T ] || shift
      inside "$3" "${@:5}"
      ;;
    *) return 2 ;;
  esac
}
# Runs a block of the page's section about Compose.
run_compose_block() {
  local commands
  commands=$(block "Docker Compose" "$1")
  cd "$project" || return
  eval "$commands" >>"$work/compose.out"
  cd /
}
# Frees the services' addresses for other machines.
disconnect_containers() {
  local name
  for name in "${members[@]}"; do ip -n "$lab" link delete "$name-c"; done
}
