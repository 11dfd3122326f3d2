#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh confirm-or-revert.sh sshd.sh firewall.sh host.sh docker.sh published-ports.sh disks.py
#
# Purpose: report the settings in effect on this host, for the worker to assess.
# Changes: files in /run with apt's last answer and the disks' history.

# read_unit_states <unit>...: sets STATES[unit] to systemd's word for its state, such as active, with a single call.
declare -A STATES=()
read_unit_states() {
  local -a words
  mapfile -t words < <(systemctl is-active "$@" 2>/dev/null)
  while (($# > 0)); do
    STATES[$1]=${words[0]:-}
    words=("${words[@]:1}")
    shift
  done
}

report_security_services() {
  fact fail2ban "${STATES[fail2ban.service]}"
  if in_container; then fact auditd container; else fact auditd "${STATES[auditd.service]}"; fi
}

report_swap() {
  if in_container; then fact swap.on container; else fact swap.on "$(swaps_on | wc -l)"; fi
  fact swap.fstab "$({ grep -sE "$SWAP_ENTRY" "$FSTAB" || true; } | wc -l)"
}

report_memory() {
  local name size
  while read -r name size _; do
    if [[ $name == MemTotal: ]]; then fact memory.total "$size"; fi
    if [[ $name == MemAvailable: ]]; then fact memory.available "$size"; fi
  done <<<"$(</proc/meminfo)"
}

report_resolver() {
  fact resolver "${STATES[systemd-resolved.service]}"
  fact resolver.servers "$(sed -n 's/^nameserver //p' /run/systemd/resolve/resolv.conf 2>/dev/null || true)"
  if [[ $(readlink -f /etc/resolv.conf) == "$RESOLV_CONF" ]]; then fact resolver.used yes; else fact resolver.used no; fi
  # Only when it runs: resolvectl would start it over D-Bus.
  if [[ ${STATES[systemd-resolved.service]} == active ]] && timeout 10 resolvectl query --cache=no --legend=no "$DOMAIN" >/dev/null 2>&1; then
    fact resolver.answers yes
  else
    fact resolver.answers no
  fi
}

# clock_offset: prints the clock's last known offset from its source, ms, as chrony or systemd-timesyncd measured it.
clock_offset() {
  local message
  if [[ $(clock_unit) == chrony.service ]]; then
    chronyc -c tracking 2>/dev/null | awk -F, '{ o = $5 < 0 ? -$5 : $5; printf "%d", o * 1000 }' || true
    return 0
  fi
  # In NTPMessage the reference bytes are followed by the times origin, receive, transmit and destination in microseconds.
  message=$(busctl --json=short get-property org.freedesktop.timesync1 /org/freedesktop/timesync1 \
    org.freedesktop.timesync1.Manager NTPMessage 2>/dev/null) || return 0
  sed -nE 's/.*\],([0-9]+),([0-9]+),([0-9]+),([0-9]+),(true|false),.*/\1 \2 \3 \4/p' <<<"$message" |
    awk '{ o = (($2 - $1) + ($3 - $4)) / 2; printf "%d", (o < 0 ? -o : o) / 1000 }'
}

report_clock() {
  local zone
  zone=$(readlink -f /etc/localtime)
  # Some names are links: UTC leads to Etc/UTC.
  if [[ $zone == "$(readlink -f "/usr/share/zoneinfo/$TIME_ZONE")" ]]; then zone=$TIME_ZONE; fi
  fact clock.zone "${zone#/usr/share/zoneinfo/}"
  if in_container; then
    fact clock container
    return 0
  fi
  fact clock "$(timedatectl show -p NTPSynchronized --value 2>/dev/null)"
  fact clock.offset "$(clock_offset)"
}

report_kernel() {
  local setting
  for setting in "${SYSCTL[@]}"; do
    sysctl_value "${setting%%=*}"
    fact "sysctl.${setting%%=*}" "$FOUND"
  done
}

# A reboot is due when a newer kernel is installed than the running one, or when a package requires it.
report_reboot() {
  local newest='' packages
  local -a kernels=(/boot/vmlinuz-*)
  if [[ -e ${kernels[0]} ]]; then newest=$(printf '%s\n' "${kernels[@]#/boot/vmlinuz-}" "$(uname -r)" | sort -V | tail -n 1); fi
  if [[ -e /run/reboot-required ]]; then
    packages=$(sort -u /run/reboot-required.pkgs 2>/dev/null | head -n 3 | paste -sd ' ' || true)
    fact reboot "required by ${packages:-an update}"
  elif [[ -n $newest && $newest != "$(uname -r)" ]] && ! in_container; then
    fact reboot "kernel $newest is not running yet"
  else
    fact reboot no
  fi
}

# days_since <path>...: prints the whole days since the newest of them was written; -1 when none exists.
days_since() {
  local line second newest=''
  while read -r line; do
    if second=$(number "$line") && ((second >= ${newest:-0})); then newest=$second; fi
  done < <(stat -c %Y -- "$@" 2>/dev/null)
  if [[ -n $newest ]]; then printf '%d' "$(((EPOCHSECONDS - newest) / 86400))"; else printf -- -1; fi
}

# The files on which apt's answer depends. A change of any shows in its time, size or inode.
APT_INPUTS=(/var/lib/apt/lists /var/lib/apt/extended_states /var/lib/dpkg/status /etc/apt)
APT_CACHE=/run/keybuzz-updates

# apt_inputs: prints a hash of their state.
apt_inputs() { find "${APT_INPUTS[@]}" -type f -printf '%p %i %s %C@\n' 2>/dev/null | sort | sha256sum; }

# waiting_updates: prints the packages that have a security update, one a line; returns 1 when apt fails. Apt needs seconds of
# CPU time for this, so its answer is cached until one of APT_INPUTS changes.
waiting_updates() {
  local inputs cached='' names
  inputs=$(apt_inputs) || true
  if [[ -f $APT_CACHE ]]; then IFS= read -r -d '' cached <"$APT_CACHE" || true; fi
  if [[ -n $inputs && ${cached%%$'\n'*} == "$inputs" ]]; then
    printf '%s' "${cached#*$'\n'}"
    return 0
  fi
  # The simulation prints `Inst <package> [<old>] (<new> <origin>:<version>/<suite> [...])`; security suites end in -security.
  names=$(apt-get -s -q -o Debug::NoLocking=1 dist-upgrade 2>/dev/null | awk '$1 == "Inst" && /-[Ss]ecurity/ { print $2 }') || return 1
  printf '%s\n' "$names"
  # If the disk is full there is no cache, and apt runs again next time.
  if printf '%s\n%s\n' "$inputs" "$names" >"$APT_CACHE.$BASHPID"; then mv -f -- "$APT_CACHE.$BASHPID" "$APT_CACHE"; fi 2>/dev/null || true
}

# Apt doesn't know when an update was released, so this counts from the first check since the boot that found any.
report_wait() {
  if [[ -e $APT_CACHE.since ]]; then
    fact updates.days "$(days_since "$APT_CACHE.since")"
  else
    touch -- "$APT_CACHE.since" 2>/dev/null || true
    fact updates.days 0
  fi
}

report_updates() {
  local package names pattern count=0
  local -a held=()
  pattern=$(IFS='|' && printf '^(%s)' "${HELD_BACK[*]}")
  if names=$(waiting_updates); then
    for package in $names; do
      count=$((count + 1))
      if [[ $package =~ $pattern ]]; then held+=("$package"); fi
    done
    fact updates.security "$count"
    fact updates.held "${held[*]:0:3}"
    if ((count > 0)); then report_wait; else rm -f -- "$APT_CACHE.since"; fi
  fi
  fact updates.lists "$(days_since /var/lib/apt/lists /var/lib/apt/periodic/update-{,success-}stamp)"
  fact updates.last-run "$(days_since /var/lib/apt/periodic/{upgrade,unattended-upgrades}-stamp)"
}

main() {
  read_connection
  read_unit_states docker.service fail2ban.service auditd.service systemd-resolved.service
  report_docker
  report_security_services
  report_swap
  report_memory
  report_firewall
  report_published_ports
  report_sshd
  report_resolver
  report_clock
  report_kernel
  report_reboot
  run_python disks.report "$(docker_data)"
  report_updates
}

main "$@" </dev/null
