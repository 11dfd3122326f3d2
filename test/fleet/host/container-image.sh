#!/bin/bash
# Makes the image that all test containers run: Debian with every service. It appears whole or not at all.
#   container-image.sh BASE REPO PACKAGES_FILE    writes REPO/containers/image.tar and REPO/containers/usr
# Containers mount /usr, so a host imports a few megabytes instead of a gigabyte. Run it in its own mount namespace.
set -euo pipefail

main() {
  local base=$1 repo=$2 root=$2.containers packages
  packages=$(sed -nE 's/^(redis|haproxy|postgresql|pgbouncer|rabbitmq|mariadb)://p' "$3")
  rm -rf "$root"
  cp -a "$base" "$root"
  printf '#!/bin/sh\nexit 101\n' | install -m 755 /dev/stdin "$root/usr/sbin/policy-rc.d"
  mkdir -p "$root/etc/postgresql-common/createcluster.d"
  echo 'create_main_cluster = false' >"$root/etc/postgresql-common/createcluster.d/none.conf"
  mount -t proc proc "$root/proc"
  mount --bind -o ro "$repo" "$root/srv/repo"
  chroot "$root" apt-get -qq update
  # shellcheck disable=SC2086 # a list of package names
  DEBIAN_FRONTEND=noninteractive chroot "$root" apt-get -qqy -o Dpkg::Options::=--force-unsafe-io --no-install-recommends \
    install $packages
  cp -a "$(dirname "$0")/fakes/proxysql/usr" "$root"
  umount "$root/proc" "$root/srv/repo"
  mkdir "$root/containers"
  mv "$root/usr" "$root/containers"
  tar -C "$root" --numeric-owner -cf "$root/containers/image.tar" \
    --exclude=./{containers,dev,var/cache,var/lib/apt,var/lib/dpkg,'var/lib/mysql/*'} .
  mv "$root/containers" "$repo"
  rm -rf "$root"
}

main "$@" </dev/null
