# shellcheck shell=bash
# shellcheck disable=SC2154 # machines.sh and site.sh set the variables.
# prometheus.sh: Prometheus with the page's scrape job and our alert rules. Source it after site.sh.

needs prometheus curl
mkdir "$work/prometheus"
connect_host monitor 10

# Replaces this shell with shell commands on the monitoring host, which has its own /etc/prometheus and resolver.
enter_monitor() {
  exec ip netns exec "$lab-monitor" unshare --mount bash -ec \
    "mount --bind '$work/prometheus' /etc/prometheus; mount --bind '$work/resolv.conf' /etc/resolv.conf; $1"
}
on_monitor() (enter_monitor "$1")

# Runs the page's commands that install the token, the CA certificates and the rules from this folder.
install_monitoring_files() {
  local commands
  commands=$(block "Scrape the members" 1)
  on_monitor "cd '$1'; ${commands//\/usr\/share\/doc\/leasehold\/examples/$repository/ops/deploy}"
}
start_prometheus() {
  install_monitoring_files "$1"
  {
    echo "global: {scrape_interval: 2s, evaluation_interval: 2s}"
    block "Scrape the members" 2
    # The same job with DNS names. It keeps only `up`, or the rules would count each member twice.
    block "Scrape the members" 2 | sed '1,/^scrape_configs/d; s/job_name: leasehold/job_name: by-name/
      s/192.0.2.1:/dhcp-a.example.net:/; s/192.0.2.2:/dhcp-b.example.net:/; s/192.0.2.3:/witness.example.net:/'
    echo "    metric_relabel_configs: [{source_labels: [__name__], regex: '.*', action: drop}]"
  } >"$work/prometheus/prometheus.yml"
  # lastEvaluation is in the local time zone.
  enter_monitor "TZ=UTC exec prometheus --config.file=/etc/prometheus/prometheus.yml --web.listen-address=127.0.0.1:9090 \
    --storage.tsdb.path='$work/prometheus/data'" >"$work/prometheus.out" 2>&1 &
}
prometheus_api() { at monitor curl --silent --fail --noproxy '*' --get "http://127.0.0.1:9090/api/v1/$1" "${@:2}"; }
promql() { prometheus_api query --data-urlencode "query=$1" | jq --compact-output .data.result; }
has_samples() { promql "$1" | jq --exit-status 'length > 0' >/dev/null; }

# Waits until all members have been scraped again, by address and by name.
members_are_scraped() {
  local now
  now=$(date +%s.%N)
  until_true has_samples "count(up == 1 and timestamp(up) > $now) == 6 and count(leasehold_member_info) == 3" ||
    { prometheus_api targets | jq '.data.activeTargets[] | [.scrapeUrl, .lastError]' >&2; return 1; }
}
# Every critical rule of alerts.yml is being evaluated, no rule has an error, and no critical alert has ever fired.
no_critical_alert_has_fired() {
  local rules
  until_true has_samples "leasehold:subnet_free_addresses > 0"
  rules=$(prometheus_api rules | jq '[.data.groups[].rules[]]')
  same "$(jq --compact-output 'map(select(.health == "err") | .name)' <<<"$rules")" "[]"
  same "$(jq 'map(select(.labels.severity == "critical" and .health == "ok")
    | select(.lastEvaluation | sub("[.].*"; "Z") | fromdate > now - 30)) | length' <<<"$rules")" \
    "$(grep -c 'labels:.*severity: critical' "$repository/ops/deploy/alerts.yml")"
  same "$(promql 'max_over_time(ALERTS{severity="critical", alertstate="firing"}[1d])')" "[]"
}
