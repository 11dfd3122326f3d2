#!/bin/bash
# Adds newer versions of installed packages to an apt repository on this host's own disk, /srv/offers.
#   offer.sh SUITE SUFFIX EDIT PACKAGES...
set -euo pipefail
shopt -s nullglob

repository=/srv/offers

# Prints the installed packages that have the same source as one of these: Debian releases them together.
list_siblings() {
  dpkg-query -W -f '${db:Status-Status} ${Package} ${source:Package}\n' | awk -v asked=" $* " '
    $1 == "installed" { source[$2] = $3; if (index(asked, " " $2 " ")) wanted[$3] }
    END { for (name in source) if (source[name] in wanted) print name }'
}

# The packages of the image are in no repository. Those of Debian 12 have directories, such as /lib, that are links on a host.
copy_installed() {
  local name=$1 target=$2 part
  mkdir -p "$target/DEBIAN"
  dpkg-query -L "$name" | sed -nE 's,^/(s?bin|lib|lib64)$,&/.,; s,^/,,p' |
    tar -C / -c --no-recursion --ignore-failed-read --warning=no-failed-read -T - | tar -C "$target" -x
  for part in "/var/lib/dpkg/info/$(dpkg-query -W -f '${binary:Package}' "$name")".{conffiles,triggers,{pre,post}{inst,rm}}; do
    if [[ -e $part ]]; then cp -p "$part" "$target/DEBIAN/${part##*.}"; fi
  done
  dpkg-query -s "$name" | grep -vE '^(Status:|Config-Version:|Conffiles:| /)' >"$target/DEBIAN/control"
}

unpack() {
  local name=$1 target=$2 files=(/srv/repo/"$1"_*.deb)
  if ((${#files[@]} > 0)); then dpkg-deb -R "${files[0]}" "$target"; else copy_installed "$name" "$target"; fi
}

# raise_versions CONTROL_FILE SUFFIX PACKAGES...
raise_versions() {
  local control=$1 suffix=$2 name version
  dpkg-query -W "${@:3}" | while read -r name version; do
    name=${name%:*}
    sed -i "s/ $name (= [^)]*)/ $name (= $version$suffix)/g" "$control"
    if grep -qxF "Package: $name" "$control"; then sed -i "s/^Version: .*/Version: $version$suffix/" "$control"; fi
  done
}

format_sum() { sha256sum <"$1" | cut -d ' ' -f 1; }

publish() {
  local suite=$1 index=main/binary-amd64/Packages label=Debian file
  if [[ $suite == *-security ]]; then label=Debian-Security; fi
  cd "$repository"
  mkdir -p "dists/$suite/${index%/*}"
  for file in "pool/$suite"/*.deb; do
    dpkg-deb -f "$file"
    printf 'Filename: %s\nSize: %s\nSHA256: %s\n\n' "$file" "$(stat -c %s "$file")" "$(format_sum "$file")"
  done >"dists/$suite/$index"
  cd "dists/$suite"
  cat >Release <<END
Origin: Debian
Label: $label
Suite: $suite
Codename: $suite
Date: $(date -Ru)
Architectures: amd64
Components: main
SHA256:
 $(format_sum "$index") $(stat -c %s "$index") $index
END
  # Unlike file:, copy: makes apt download packages into its cache, as it does from a real mirror.
  echo "deb [trusted=yes] copy:$repository $suite main" >"/etc/apt/sources.list.d/offers-$suite.list"
}

main() {
  local suite=$1 suffix=$2 edit=$3 names name work
  umask 022
  mapfile -t names < <(list_siblings "${@:4}")
  mkdir -p "$repository/pool/$suite"
  work=$(mktemp -d -p "$repository")
  for name in "${names[@]}"; do
    unpack "$name" "$work/$name"
    raise_versions "$work/$name/DEBIAN/control" "$suffix" "${names[@]}"
    (cd "$work/$name" && bash -ec "$edit")
    dpkg-deb -Zzstd -z1 --build "$work/$name" "$repository/pool/$suite"
  done
  rm -r "$work"
  publish "$suite"
}

main "$@" </dev/null
