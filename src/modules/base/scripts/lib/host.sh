# shellcheck shell=bash
# Purpose: the base system without sshd and firewall: packages, clock, swap, kernel, journal, name resolution, updates.

# read_connection: sets PEER, LOCAL_ADDRESS and LOCAL_PORT to those of our SSH connection. A script that was not started
# over SSH assumes one from the orchestrator.
# shellcheck disable=SC2034 # for the other libraries
read_connection() {
  read -r PEER _ LOCAL_ADDRESS LOCAL_PORT <<<"${SSH_CONNECTION:-$ORCHESTRATOR_ADDRESS - $ADDRESS $SSH_PORT}"
}

# A container shares clock, swap and audit with its machine, so it can't change them.
IN_CONTAINER=''
in_container() {
  if [[ -z $IN_CONTAINER ]]; then
    if systemd-detect-virt --quiet --container; then IN_CONTAINER=yes; else IN_CONTAINER=no; fi
  fi
  [[ $IN_CONTAINER == yes ]]
}

clock_unit() {
  if [[ -n $(package_version chrony) ]]; then printf chrony.service; else printf systemd-timesyncd.service; fi
}

# From version 13 on, Debian has a separate package for Docker's client.
docker_is_split() {
  local version
  # shellcheck source=/dev/null # the host's own file
  (. /etc/os-release && [[ $ID == debian ]] && version=$(number "${VERSION_ID:-99}") && ((version >= 13)))
}

# Any Docker will do, such as docker-ce. The distribution's package would replace it, and stop its containers.
has_other_docker() { [[ -z $(package_version docker.io) ]] && command -v dockerd >/dev/null; }

# Kubernetes nodes have Docker's containerd.io without Docker, and docker.io conflicts with it.
require_no_other_runtime() {
  if [[ -n $(package_version containerd.io) ]] && ! has_other_docker; then
    refuse "Installing docker.io would remove containerd.io and stop its containers." "Install docker-ce, then try again."
  fi
}

ensure_base_packages() {
  local -a names=(ca-certificates curl jq rsync ufw fail2ban python3 python3-systemd unattended-upgrades systemd-resolved)
  if ! in_container; then
    names+=(auditd)
    if [[ $(clock_unit) != chrony.service ]]; then names+=(systemd-timesyncd); fi
  fi
  if ! has_other_docker; then
    names+=(docker.io)
    if docker_is_split; then names+=(docker-cli); fi
  fi
  if applying; then
    if [[ -z $(package_version fail2ban) ]]; then hold_unit fail2ban.service; fi
    if ! command -v dockerd >/dev/null; then hold_unit docker.service; fi
  fi
  ensure_packages "${names[@]}"
}

# Debian leaves out old names such as US/Eastern. With a link to a missing file, the host would silently use UTC.
require_time_zone() {
  if [[ -d /usr/share/zoneinfo && ! -f /usr/share/zoneinfo/$TIME_ZONE ]]; then
    refuse "The time zone $TIME_ZONE is not in /usr/share/zoneinfo." "Correct hosts.timeZone in platform.yaml."
  fi
}

ensure_clock() {
  local zone=/usr/share/zoneinfo/$TIME_ZONE unit
  if [[ $(readlink -f /etc/localtime) != "$(readlink -f "$zone")" ]]; then
    change link /etc/localtime "$zone"
    if applying; then ln -sfn -- "$zone" /etc/localtime; fi
  fi
  if [[ -f /etc/timezone ]]; then ensure_file /etc/timezone 0644 root:root printf '%s' "$TIME_ZONE"; fi
  if in_container; then return 0; fi
  unit=$(clock_unit)
  if [[ -n $(package_version "${unit%.service}") ]]; then ensure_service "$unit"; fi
}

FSTAB=/etc/fstab
# A line of that file whose third field is `swap`, and that is no comment.
SWAP_ENTRY='^\s*[^#[:space:]]\S*\s+\S+\s+swap(\s|$)'

# without_swap: prints /etc/fstab with its swap entries commented out.
without_swap() { sed -E -e "/$SWAP_ENTRY/s/^/# keybuzz: /" "$FSTAB"; }

swaps_on() { awk 'NR > 1 { print $1 }' /proc/swaps; }

# What is swapped out must fit into memory, or the kernel would kill processes.
require_swap() {
  local used available
  if in_container; then return 0; fi
  if ! used=$(number "$(awk 'NR > 1 { sum += $4 } END { printf "%.0f", sum }' /proc/swaps)") ||
    ! available=$(number "$(awk '$1 == "MemAvailable:" { print $2 }' /proc/meminfo)"); then
    refuse "Can't tell whether there is enough memory to turn off swap." "See /proc/swaps and /proc/meminfo on the host."
  fi
  if ((used > 0 && used + 65536 > available)); then
    refuse "Not enough memory to turn off swap: $((used / 1024)) MiB are swapped out, $((available / 1024)) MiB are free." \
      "Free some memory or add more, then try again."
  fi
}

ensure_no_swap() {
  local swap
  if [[ -f $FSTAB ]]; then ensure_file "$FSTAB" 0644 root:root without_swap; fi
  if in_container; then return 0; fi
  for swap in $(swaps_on); do
    change swap "$swap" off
    if applying && ! swapoff -- "$swap"; then fail "Could not turn off swap on $swap." "Free some memory, then try again."; fi
  done
}

require_sysctl_keys() {
  local key
  for key in "${SYSCTL[@]%%=*}"; do
    if [[ ! -f /proc/sys/${key//.//} ]]; then
      refuse "The kernel has no setting $key." "Correct hosts.sysctl in platform.yaml, or load the kernel module that has it."
    fi
  done
}

journal_limits() { printf '# Written by keybuzz.\n[Journal]\nSystemMaxUse=200M\nRuntimeMaxUse=200M\n'; }

ensure_journal() {
  local path=/etc/systemd/journald.conf.d/keybuzz.conf
  ensure_dir "${path%/*}" 0755 root:root
  with_restart systemd-journald.service ensure_file "$path" 0644 root:root journal_limits
  if [[ -z $(read_pending systemd-journald.service) ]]; then return 0; fi
  change service systemd-journald.service restart
  if applying; then systemctl restart systemd-journald.service; fi
  clear_pending systemd-journald.service
}

RESOLVER_FILE=/etc/systemd/resolved.conf.d/keybuzz.conf

resolver_file() {
  printf '# Written by keybuzz.\n[Resolve]\nDNS=%s\nDomains=~.\n' "${RESOLVERS[*]}"
}

# Written before the package is installed: from then on the host uses systemd-resolved, which needs its resolvers.
ensure_resolver_file() {
  ensure_dir "${RESOLVER_FILE%/*}" 0755 root:root
  with_restart systemd-resolved.service ensure_file "$RESOLVER_FILE" 0644 root:root resolver_file
}

RESOLV_CONF=/run/systemd/resolve/stub-resolv.conf

ensure_resolver() {
  ensure_service systemd-resolved.service
  if [[ $(readlink /etc/resolv.conf) != *"${RESOLV_CONF#/}" ]]; then
    change link /etc/resolv.conf "$RESOLV_CONF"
    if applying; then ln -sfn -- "$RESOLV_CONF" /etc/resolv.conf; fi
  fi
}

# `update` installs these one node at a time: an unattended update would restart them whatever state the cluster is in.
HELD_BACK=(postgresql patroni etcd pgbouncer redis rabbitmq-server erlang mariadb galera proxysql haproxy docker containerd)

apt_periodic_config() {
  printf '// Written by keybuzz.\nAPT::Periodic::Update-Package-Lists "1";\nAPT::Periodic::Unattended-Upgrade "1";\n'
}

unattended_upgrades_config() {
  printf '// Written by keybuzz: automatic updates. KeyBuzz updates the packages below one node at a time.\n'
  printf 'Unattended-Upgrade::Package-Blacklist {\n'
  printf '  "^%s";\n' "${HELD_BACK[@]}"
  printf '};\nUnattended-Upgrade::Automatic-Reboot "false";\n'
}

# shellcheck disable=SC2016 # needrestart's own variable
needrestart_config() { printf '# Written by keybuzz: an update restarts nothing by itself.\n$nrconf{restart} = "l";\n'; }

ensure_updates() {
  ensure_file /etc/apt/apt.conf.d/20auto-upgrades 0644 root:root apt_periodic_config
  ensure_file /etc/apt/apt.conf.d/52keybuzz 0644 root:root unattended_upgrades_config
  if [[ -d /etc/needrestart/conf.d ]]; then
    ensure_file /etc/needrestart/conf.d/keybuzz.conf 0644 root:root needrestart_config
  fi
}

# SSH_SOURCES has the networks of the bot and the hosts, so that failed logins never ban them.
fail2ban_jail() {
  printf '# Written by keybuzz.\n[DEFAULT]\nbackend = systemd\nignoreip = 127.0.0.1/8 ::1 %s\n\n' "${SSH_SOURCES[*]}"
  printf '[sshd]\nenabled = true\nport = %s\n' "$SSH_PORT"
}

ensure_fail2ban() {
  local path=/etc/fail2ban/jail.d/keybuzz.local
  ensure_dir "${path%/*}" 0755 root:root
  with_restart fail2ban.service ensure_file "$path" 0644 root:root fail2ban_jail
  ensure_service fail2ban.service
}

ensure_auditd() { if ! in_container; then ensure_service auditd.service; fi; }
