#!/bin/bash
# Makes what the hosts are booted from. Each target appears whole or not at all.
#   image.sh CODENAME base TARGET MIRROR "PACKAGES"            a Debian root directory, not configured for any one host
#   image.sh CODENAME repo TARGET MIRROR BASE PACKAGES_FILE    a local apt repository of what BASE lacks of the listed sets
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
keyring=/usr/share/keyrings/debian-archive-keyring.gpg

sources() {
  local mirror=$1
  printf 'deb [signed-by=%s] %s %s main\n' "$keyring" "$mirror" "$codename"
  printf 'deb [signed-by=%s] %s %s-updates main\n' "$keyring" "$mirror" "$codename"
  printf 'deb [signed-by=%s] %s-security %s-security main\n' "$keyring" "$mirror" "$codename"
}

make_base() {
  local target=$1 mirror=$2 packages=$3 unit
  local -a masks=()
  for unit in apt-daily.service apt-daily.timer apt-daily-upgrade.service apt-daily-upgrade.timer fstrim.timer \
    e2scrub_all.timer e2scrub_reap.service dpkg-db-backup.timer systemd-firstboot.service console-getty.service \
    getty.target networking.service systemd-networkd-wait-online.service; do
    masks+=("$unit")
  done
  # The hosts can't reach any public server. Some clients, such as MariaDB's, parse every public authority at each start.
  local keep_one_authority="sed -i '/ISRG_Root_X1/!s/^mozilla/!&/' /etc/ca-certificates.conf; update-ca-certificates --fresh"
  rm -rf "$target.partial"
  sources "$mirror" | mmdebstrap --quiet --mode=root --variant=minbase --format=directory \
    --include="${packages// /,}" --aptopt='Acquire::Retries "5"' \
    --dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
    --dpkgopt='path-include=/usr/share/locale/fr/*' --dpkgopt='path-exclude=/usr/share/doc/*' \
    --customize-hook="sync-in '$here/root' /" \
    --customize-hook="chroot \"\$1\" systemctl enable fleet-sysctl.service" \
    --customize-hook="chroot \"\$1\" systemctl mask ${masks[*]}" \
    --customize-hook="chroot \"\$1\" sh -ec \"$keep_one_authority\" >/dev/null" \
    --customize-hook="rm -f \"\$1\"/etc/ssh/ssh_host_* \"\$1\"/etc/machine-id \"\$1\"/etc/hostname \"\$1\"/etc/resolv.conf" \
    --customize-hook="echo 'deb [trusted=yes] file:/srv/repo ./' >\"\$1\"/etc/apt/sources.list" \
    --customize-hook="mkdir -p \"\$1\"/srv/repo" \
    "$codename" "$target.partial" -
  mv "$target.partial" "$target"
}

make_repo() {
  local target=$1 mirror=$2 base=$3 list=$4 name packages work
  work=$target.partial
  rm -rf "$work"
  mkdir -p "$work"/{etc,state/lists/partial,cache/archives/partial,log}
  sources "$mirror" >"$work/etc/sources.list"
  local -a apt=(apt-get -q -y -o "Dir::State=$work/state" -o "Dir::State::status=$base/var/lib/dpkg/status"
    -o "Dir::Cache=$work/cache" -o "Dir::Etc::SourceList=$work/etc/sources.list" -o Dir::Etc::SourceParts=/dev/null
    -o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null -o "Dir::Log=$work/log"
    -o APT::Install-Recommends=false -o APT::Sandbox::User=root -o Acquire::Languages=none
    -o Acquire::Retries=5)
  "${apt[@]}" update
  while IFS=: read -r name packages; do
    case $name in '' | '#'* | base | libraries) continue ;; esac
    # shellcheck disable=SC2086 # a list of package names
    "${apt[@]}" --download-only install $packages </dev/null
  done <"$list"
  mkdir "$work/debs"
  find "$work/cache/archives" -maxdepth 1 -name '*.deb' -exec mv -t "$work/debs" {} +
  # Every host unpacks them again, and zstd does that ten times faster than xz.
  while read -r name; do
    dpkg-deb --raw-extract "$name" "$work/raw"
    dpkg-deb -Zzstd -z1 --nocheck --build "$work/raw" "$name" >/dev/null
    rm -rf "$work/raw"
  done < <(find "$work/debs" -name '*.deb' -size +1M)
  # What Debian packages nowhere, and a program of ours stands in for.
  for name in "$here"/fakes/*; do
    cp -a "$name" "$work/fake"
    dpkg-deb --root-owner-group --build "$work/fake" "$work/debs/${name##*/}-fake.deb" >/dev/null
    rm -rf "$work/fake"
  done
  (cd "$work/debs" && apt-ftparchive --no-md5 --no-sha1 --no-sha512 packages . >Packages && apt-ftparchive release . >Release)
  mv "$work/debs" "$target"
  rm -rf "$work"
}

main() {
  local codename=$1 kind=$2
  shift 2
  case $kind in
    base) make_base "$@" ;;
    repo) make_repo "$@" ;;
    *) echo "image.sh: '$kind' is neither base nor repo" >&2 && return 2 ;;
  esac
}

main "$@" </dev/null
