# shellcheck shell=bash
# shellcheck disable=SC2154 # site.sh sets the variables.
# certificates.sh: an operator's own CA.

# issue_certificates FOLDER: writes ca.pem unless it exists, and a new NAME.pem and NAME.key for each member.
issue_certificates() {
  local name request=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365)
  mkdir -p "$1"
  [ -e "$1/ca.pem" ] || "${request[@]}" -subj "/CN=Example CA" -keyout "$1/ca.key" -out "$1/ca.pem" 2>/dev/null
  for name in "${members[@]}"; do
    "${request[@]}" -CA "$1/ca.pem" -CAkey "$1/ca.key" -subj "/CN=$name" -keyout "$1/$name.key" -out "$1/$name.pem" \
      -addext basicConstraints=critical,CA:FALSE -addext "subjectAltName=DNS:$name.example.net,IP:${ipv4[$name]}" \
      2>/dev/null
  done
}
# presents MEMBER FILE: the member's admin port uses this certificate.
presents() {
  at router openssl s_client -connect "${ipv4[$1]}:6780" </dev/null 2>/dev/null | openssl x509 | cmp - "$2"
}
