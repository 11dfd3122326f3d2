# shellcheck shell=bash
# needs: running.sh upgrade.sh old_code.py
#
# Purpose: find out which services an update has to restart, or why it has to reboot the host.
# Inputs: RESTARTS, NODE_PORTS, APPROVED.

# `<kernel> <boot ID>` from before the last reboot for a new kernel.
KERNEL_NOTE=/var/lib/keybuzz/update.kernel
TO_RESTART=() REBOOT_CAUSE=''

# is_approved <kind> <target> <detail>: everything is, until there is a plan.
is_approved() { ((${#APPROVED[@]} == 0)) || grep -qxF -- "$*" < <(printf '%s\n' "${APPROVED[@]}"); }

# Prints the newest installed kernel, unless the host runs it.
find_new_kernel() {
  local newest
  newest=$({ find /boot -maxdepth 1 -name 'vmlinuz-*' | cut -d - -f 2- && uname -r; } | sort -V | tail -n 1)
  if [[ $newest != "$(uname -r)" ]]; then printf '%s' "$newest"; fi
}

check_kernel() {
  local kernel tried='' boot=''
  kernel=$(find_new_kernel)
  if [[ -z $kernel ]]; then return 0; fi
  if [[ -s $KERNEL_NOTE ]]; then read -r tried boot <"$KERNEL_NOTE"; fi
  if [[ $tried == "$kernel" && $boot != "$(</proc/sys/kernel/random/boot_id)" ]]; then
    remark "Kernel $kernel is installed, but $(uname -r) was booted: check the boot loader"
  else
    REBOOT_CAUSE="kernel $kernel"
  fi
}

# find_outdated: sets TO_RESTART and REBOOT_CAUSE for the time after UPDATES.
find_outdated() {
  local lines remedy name
  local -a strays=()
  lines=$(run_python old_code.find "${UPDATES[@]%% *}")
  while read -r remedy name; do
    case $remedy in
      restart) add_restart "$name" ;;
      reboot) REBOOT_CAUSE=$name ;;
      stray) strays+=("$name") ;;
      *) ;;
    esac
  done <<<"$lines"
  if [[ -e /run/reboot-required ]]; then REBOOT_CAUSE=$(head -n 1 /run/reboot-required.pkgs 2>/dev/null | grep .) || REBOOT_CAUSE='a package'; fi
  for name in "${UPDATES[@]%% *}"; do
    if [[ $name == linux-image-* || $name == *-microcode ]]; then REBOOT_CAUSE=$name; fi
  done
  check_kernel
  if [[ -z $REBOOT_CAUSE ]] && ((${#strays[@]} > 0)); then remark "Old code keeps running outside of any service: ${strays[*]}"; fi
}

# list_dependents <unit>: prints the services that its restart takes with it.
list_dependents() {
  local unit
  for unit in $(systemctl show -p RequiredBy,BoundBy,ConsistsOf --value -- "$1"); do
    if [[ $unit == *.service ]] && unit_is "$unit" active; then printf '%s\n' "$unit"; fi
  done
  if ! docker_runs; then return 0; fi
  # Each container has a process of containerd. Nothing tells which containers belong to a unit that runs Compose.
  if [[ $1 == containerd.service ]]; then echo docker.service; fi
  if [[ $1 == docker.service || $(systemctl show -p ExecStart -- "$1") == *docker[-\ ]compose* ]]; then list_running_containers; fi
}

# add_restart <service>: adds it and its dependents to TO_RESTART.
add_restart() {
  local name
  if [[ " ${TO_RESTART[*]} " == *" $1 "* ]]; then return 0; fi
  TO_RESTART+=("$1")
  if [[ $1 != *.service ]]; then return 0; fi
  while read -r name; do add_restart "$name"; done < <(list_dependents "$1")
}

# find_node: sets TO_RESTART to the services on NODE_PORTS.
find_node() {
  local name ports port
  while read -r name _ _ _ _ _ ports _; do
    for port in "${NODE_PORTS[@]%%:*}"; do
      if [[ $ports, == *",$port,"* && $name != containerd.service ]]; then add_restart "$name"; fi
    done
  done <<<"$RUNNING"
  if ((${#TO_RESTART[@]} == 0)); then refuse "No node is running on $HOST." "See services $HOST."; fi
}

# Succeeds if a server of Vault, or of its fork OpenBao, runs on this host. /proc also lists the processes of containers
# and pods. A Vault agent doesn't count, since it needs no unsealing.
vault_runs() {
  local file
  local -a words
  for file in /proc/[0-9]*/cmdline; do
    # The process may have ended meanwhile.
    mapfile -d '' -n 2 words 2>/dev/null <"$file" || continue
    if [[ ${words[0]:-} =~ (^|/)(vault|bao)$ && ${words[1]:-} == server ]]; then return 0; fi
  done
  return 1
}

# Vault starts sealed, and it stays sealed until a person unseals it.
must_spare_vault() { [[ $RESTARTS == unless-vault ]] && vault_runs; }

# report_outdated [<end of the advice>]
report_outdated() {
  if [[ -n $REBOOT_CAUSE ]]; then
    remark "A reboot is still needed for $REBOOT_CAUSE: type update $HOST${1:-}"
  elif ((${#TO_RESTART[@]} > 0)); then
    remark "Old code keeps running in ${TO_RESTART[*]}: type update $HOST${1:-}"
  fi
}

report_images() {
  local name image seconds age
  while read -r name image; do
    seconds=$(number "$(seconds_since_date "$(ask_docker image inspect --format '{{.Created}}' "$image")")") || continue
    case $((seconds / 86400)) in
      0) age='less than a day' ;;
      1) age='1 day' ;;
      *) age="$((seconds / 86400)) days" ;;
    esac
    remark "Containers keep the packages of their image: pull or rebuild $name ($age old) to update them"
  done < <(ask_docker ps --quiet | xargs -r timeout 10 docker inspect --format '{{.Config.Image}} {{.Image}}' | sort -u)
}

# require_return <service>: it can be started again once it has stopped.
require_return() {
  if ! use_listed "$1"; then return 0; fi
  require_container_kept
  require_startable
}

# plan_interruptions: prints the restarts, or the fact `reboots`, and the ports that they interrupt.
plan_interruptions() {
  local name ports='' outdated=("${TO_RESTART[@]}")
  if [[ -n $REBOOT_CAUSE ]] && is_approved host "$HOST" rebooted; then
    while read -r name; do require_return "$name"; done < <(list_running_containers)
    fact reboots "$REBOOT_CAUSE"
    ports=$(list_open_ports)
  else
    TO_RESTART=()
    for name in "${outdated[@]}"; do
      if is_approved service "$name" restart; then add_restart "$name"; fi
    done
    for name in "${TO_RESTART[@]}"; do
      if ! is_approved service "$name" restart; then refuse "$name would be restarted, which was not approved." "Try again for a new plan."; fi
      require_return "$name"
      change service "$name" restart
      ports+=$(ports_of "$name")
    done
  fi
  fact_if_set interrupts "$ports"
}
