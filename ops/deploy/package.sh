#!/usr/bin/env bash
# package.sh: puts built programs into Debian packages, RPMs, tar archives and a container image.
#
# Usage: package.sh PROGRAMS FOLDER
#   PROGRAMS  the folder with `leasehold` and `leasehold-relay`
#   FOLDER    gets a .deb, an .rpm and a .tar.gz of each program, its symbols as NAME_VERSION_ARCH.debug,
#             and leasehold-image.tar, which `docker load` and `podman load` read
# Needs dpkg-dev, rpm, libgssapi-krb5-2 and ca-certificates. Nothing is downloaded but the sources of crates that cargo has not fetched yet.
# Environment: DEB_COMPRESSION, a compressor of dpkg-deb; default: xz.
# Exit status: 0 all were written.
set -euo pipefail

[ $# = 2 ] || { sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2; exit 2; }
programs=$(realpath "$1")
mkdir -p "$2"
folder=$(realpath "$2")
cd "$(dirname "$0")/../.."
. storage/build-env.sh
deploy=$PWD/ops/deploy
MAINTAINER="The Leasehold authors <packages@leasehold.invalid>"
# That of Enterprise Linux 9.
GLIBC_MAX=2.34
version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml | head -1)
arch=$(dpkg --print-architecture)
# The same programs give the same files.
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
umask 022

# Prints the licences of everything that a program of this crate contains.
licences() {
  local registry name version licence files seen=" " sum
  registry=$(echo "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/ | cut -d' ' -f1)
  echo "Leasehold is licensed under MIT or Apache-2.0, at your choice:"
  cat LICENSE-MIT
  echo "The text of Apache-2.0 is in /usr/share/common-licenses/Apache-2.0."
  [ "$1" != ops ] || echo "It contains libstdc++, under the GCC Runtime Library Exception 3.1 to /usr/share/common-licenses/GPL-3."
  echo
  echo "The program contains these libraries. License texts shared by several libraries appear only once."
  cargo tree --locked --package "$1" --edges normal --prefix none --no-dedupe \
    --format '{p}|{l}' | grep -v ' (/' | sed 's/ (.*)|/|/; s/ v\([^|]*\)|/|\1|/' | sort -u |
    while IFS='|' read -r name version licence; do
      printf '\n%s\n%s %s: %s\n' "$(printf '=%.0s' {1..80})" "$name" "$version" "$licence"
      files=$(find "$registry$name-$version" -maxdepth 3 -type f \
        \( -iname 'licen[cs]e*' -o -iname 'copying*' -o -iname 'notice*' \) \
        ! -name '*.rs' | sort)
      while read -r file; do
        [ -n "$file" ] || continue
        sum=$(md5sum <"$file")
        case $seen in *" $sum "*) continue ;; esac
        seen="$seen$sum "
        # Debian has the text of Apache-2.0 on every machine. A longer file has other licences, too.
        grep -q 'Apache License' "$file" && [ "$(stat -c %s "$file")" -lt 11700 ] && continue
        # These crates can be used under another licence, too.
        grep -q 'GNU GENERAL PUBLIC LICENSE' "$file" && continue
        printf '\n'
        sed '/TERMS AND CONDITIONS FOR USE, REPRODUCTION/,/END OF TERMS AND CONDITIONS/c\
(The terms are in /usr/share/common-licenses/Apache-2.0.)' "$file"
      done <<<"$files"
    done
}

pack() { # FOLDER FILE PATH...
  tar --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner -C "$1" -cf "$2" "${@:3}"
}

# Refuses a program that needs libraries which the oldest supported systems lack.
check_libraries() {
  local needs newest
  needs=$(objdump --private-headers "$1")
  newest=$(grep -o 'GLIBC_[0-9.]*[0-9]' <<<"$needs" | sort -V | tail -n 1)
  if grep -q 'NEEDED.*libstdc++' <<<"$needs"; then
    echo "package.sh: $1 needs libstdc++.so; install libstdc++.a, and build it again" >&2
    exit 1
  elif dpkg --compare-versions "${newest#GLIBC_}" gt $GLIBC_MAX; then
    echo "package.sh: $1 needs $newest, but the newest allowed version is $GLIBC_MAX; build it on Debian 12" >&2
    exit 1
  fi
}

# Writes the files of a Debian package as a tar archive and as an RPM: its name, its description.
other_formats() {
  local name=$1 root=$work/$1.other summary=${2%%$'\n'*} machine
  machine=$(uname -m)
  mkdir "$root"
  cp -a "$work/$name"/{etc,usr} "$root"
  rm "$root/usr/share/doc/$name/changelog.gz"
  # Only Debian has the folder with common licences, and this one of zsh.
  sed -i "s|/usr/share/common-licenses/|/usr/share/doc/$name/|" "$root/usr/share/doc/$name/copyright"
  install -m 644 /usr/share/common-licenses/{Apache-2.0,GPL-3} "$root/usr/share/doc/$name"
  mv "$root"/usr/share/zsh/{vendor-completions,site-functions}
  pack "$root" - etc usr | gzip -1n >"$folder/$name-$version-$machine.tar.gz"
  rpmbuild -bb --quiet --buildroot "$root" --define "_topdir $work/rpm" --define "_rpmdir $folder" \
    --define "program $name" --define "program_version $version" \
    --define "program_summary ${summary#Description: }" "$deploy/packages/rpm.spec"
  echo "$folder/$name-$version-$machine.tar.gz"
  echo "$folder/$name-$version-1.$machine.rpm"
}

# Lays out a package: its name, the crate of its program, the section of its description.
package() {
  local name=$1 crate=$2 description=$3 root=$work/$1 doc
  doc=$root/usr/share/doc/$name
  mkdir -p "$root/DEBIAN" "$root/etc/leasehold" "$doc/examples" "$root/usr/share/man/man1" \
    "$root/usr/share/zsh/vendor-completions" "$root/usr/share/fish/vendor_completions.d" \
    "$root/usr/share/bash-completion/completions"
  check_libraries "$programs/$name"
  install -D -m 755 "$programs/$name" "$root/usr/bin/$name"
  symbols=$folder/${name}_${version}_$arch.debug
  objcopy --only-keep-debug "$programs/$name" "$symbols"
  objcopy --strip-all --remove-section=.comment --add-gnu-debuglink="$symbols" "$root/usr/bin/$name"
  install -D -m 644 "$deploy/$name.service" "$root/usr/lib/systemd/system/$name.service"
  install -D -m 644 "$deploy/packages/$name/sysusers.conf" "$root/usr/lib/sysusers.d/$name.conf"
  "$programs/$name" man "$root/usr/share/man/man1"
  gzip -9n "$root"/usr/share/man/man1/*
  "$programs/$name" completions bash >"$root/usr/share/bash-completion/completions/$name"
  "$programs/$name" completions zsh >"$root/usr/share/zsh/vendor-completions/_$name"
  "$programs/$name" completions fish >"$root/usr/share/fish/vendor_completions.d/$name.fish"
  licences "$crate" >"$doc/copyright"
  gzip -9nc CHANGELOG.md >"$doc/NEWS.gz"
  printf '%s (%s) stable; urgency=medium\n\n  * See NEWS.gz.\n\n -- %s  %s\n' \
    "$name" "$version" "$MAINTAINER" "$(date -uR -d "@$SOURCE_DATE_EPOCH")" | gzip -9n >"$doc/changelog.gz"
  case $name in
    leasehold)
      # systemd copies the keys in it for the service; nobody else reads them.
      install -d -m 700 "$root/etc/leasehold/tls"
      install -d "$root/etc/leasehold/exec"
      install -m 644 "$deploy"/{member,network}.toml "$deploy"/{alerts.yml,grafana.json} "$doc/examples"
      install -m 644 "$deploy"/leasehold-{backup.service,backup.timer,exec@.service} "$root/usr/lib/systemd/system"
      install -m 755 "$deploy/netbox-sync.py" "$doc/examples"
      install -D -m 644 "$deploy/packages/$name/sysctl.conf" "$root/usr/lib/sysctl.d/30-$name.conf"
      install -D -m 755 {"$deploy/packages","$root/usr/lib"}/leasehold/copy-tls
      cp -r "$deploy"/{ansible,compose} "$doc/examples"
      cp -r docs/* "$doc"
      ;;
    leasehold-relay)
      install -m 644 "$deploy/relay.toml" "$doc/examples"
      install -m 644 docs/operate/concentrator.md docs/reference/relay.md "$doc"
      ;;
  esac
  chmod -R u=rwX,go=rX "$root/usr"
  (cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
  install -m 755 "$deploy/packages/$name"/{postinst,prerm,postrm} "$root/DEBIAN"
  # dpkg-shlibdeps reads the name of the source package from there.
  mkdir -p "$work/shlibs/debian"
  printf 'Source: %s\n\nPackage: %s\nArchitecture: any\n' "$name" "$name" \
    >"$work/shlibs/debian/control"
  libraries=$(cd "$work/shlibs" && dpkg-shlibdeps -O "$root/usr/bin/$name" 2>/dev/null)
  cat >"$root/DEBIAN/control" <<CONTROL
Package: $name
Version: $version
Architecture: $arch
Maintainer: $MAINTAINER
Section: net
Priority: optional
Installed-Size: $(du -sk --exclude=DEBIAN "$root" | cut -f1)
Depends: ${libraries#shlibs:Depends=}
$description
CONTROL
  # The console reads the makers of devices from ieee-data. Only GSS-TSIG loads Kerberos.
  [ "$name" != leasehold ] || sed -i '/^Depends:/a Suggests: ieee-data, libgssapi-krb5-2' "$root/DEBIAN/control"
  dpkg-deb --root-owner-group -Z"${DEB_COMPRESSION:-xz}" -z1 --build "$root" "$folder/${name}_${version}_$arch.deb" >/dev/null
  echo "$folder/${name}_${version}_$arch.deb"
  other_formats "$name" "$description"
}

package leasehold ops "Description: highly available DHCPv4 and DHCPv6 server
 Two or more servers replicate leases, so that service continues if one of
 them fails.
 \`leasehold setup\` makes this machine a DHCP server for one of its links."
package leasehold-relay server-relay "Description: DHCP relay agent with IP source guard
 Relays DHCP messages to any server, and permits traffic only from clients with
 a lease."

# The image: the program with the libraries that it loads, and nothing else.
root=$work/image
mkdir -p "$root"/{etc/leasehold,var/lib/leasehold,tmp,etc/ssl/certs}
chmod 1777 "$root/tmp"
install -D -m 755 {"$work/leasehold","$root"}/usr/bin/leasehold
install -D -m 644 {"$work/leasehold","$root"}/usr/share/doc/leasehold/copyright
# GSS-TSIG loads it at run time, so ldd does not list it.
kerberos=$(dpkg --listfiles "libgssapi-krb5-2:$arch" | grep '/libgssapi_krb5\.so\.2$')
{ ldd "$programs/leasehold"; ldd "$kerberos"; echo "$kerberos"; } | grep -o '/[^ ]*' | sort -u | while read -r library; do
  install -D -m 755 "$(realpath "$library")" "$root$library"
  # Debian may list it in /lib, which is a link to /usr/lib.
  owner=$(dpkg --search "*/$(basename "$(realpath "$library")")" | sed 's/:.*//; q')
  install -D -m 644 "/usr/share/doc/$owner/copyright" "$root/usr/share/doc/$owner/copyright"
done
printf 'root:x:0:0:root:/root:/sbin/nologin\n' >"$root/etc/passwd"
printf 'root:x:0:\n' >"$root/etc/group"
# Webhooks call servers with certificates of public authorities. The bundle of this machine may
# have private ones too.
awk 1 /usr/share/ca-certificates/mozilla/*.crt >"$root/etc/ssl/certs/ca-certificates.crt"
install -D -m 644 {,"$root"}/usr/share/doc/ca-certificates/copyright
pack "$root" "$work/layer.tar" .
layer=$(sha256sum <"$work/layer.tar" | cut -d' ' -f1)
created=$(date -u -d "@$SOURCE_DATE_EPOCH" +%FT%TZ)
layout=$work/oci
blobs=$layout/blobs/sha256
mkdir -p "$blobs"
mv "$work/layer.tar" "$blobs/$layer"
# Stores a JSON text under its checksum, and prints the checksum.
blob() {
  local sum
  cat >"$work/blob"
  sum=$(sha256sum <"$work/blob" | cut -d' ' -f1)
  mv "$work/blob" "$blobs/$sum"
  echo "$sum"
}
descriptor() {
  printf '{"mediaType":"%s","digest":"sha256:%s","size":%s}' "$1" "$2" "$(stat -c %s "$blobs/$2")"
}
config=$(blob <<JSON
{"architecture":"$arch","os":"linux","created":"$created",
"config":{"Entrypoint":["/usr/bin/leasehold"],"Cmd":["serve","--config","/etc/leasehold/member.toml"],
"Env":["PATH=/usr/bin"],"Volumes":{"/etc/leasehold":{},"/var/lib/leasehold":{}},"StopSignal":"SIGTERM",
"Labels":{"org.opencontainers.image.version":"$version","org.opencontainers.image.licenses":"MIT OR Apache-2.0"}},
"rootfs":{"type":"layers","diff_ids":["sha256:$layer"]},"history":[{"created":"$created"}]}
JSON
)
oci=application/vnd.oci.image
manifest=$(blob <<JSON
{"schemaVersion":2,"mediaType":"$oci.manifest.v1+json",
"config":$(descriptor $oci.config.v1+json "$config"),
"layers":[$(descriptor $oci.layer.v1.tar "$layer")]}
JSON
)
described=$(descriptor $oci.manifest.v1+json "$manifest")
printf '{"imageLayoutVersion":"1.0.0"}' >"$layout/oci-layout"
printf '{"schemaVersion":2,"manifests":[%s,"annotations":{"org.opencontainers.image.ref.name":"%s","io.containerd.image.name":"docker.io/library/leasehold:%s"}}]}' \
  "${described%\}}" "$version" "$version" >"$layout/index.json"
# For programs that do not read the layout of OCI.
printf '[{"Config":"blobs/sha256/%s","RepoTags":["leasehold:%s"],"Layers":["blobs/sha256/%s"]}]' \
  "$config" "$version" "$layer" >"$layout/manifest.json"
pack "$layout" "$folder/leasehold-image.tar" .
echo "$folder/leasehold-image.tar"
