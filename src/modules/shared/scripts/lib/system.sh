# shellcheck shell=bash
# needs: pending.sh
#
# Purpose: idempotent changes of a host's packages, services, users and kernel settings.

APT_UPDATED=no
APT_LOCKS=(/var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/lib/apt/lists/lock /var/cache/apt/archives/lock)
APT_WAIT_SECONDS=300
# See ensure_service.
START_SECONDS=0
APT_INSTALL=(install -q -y --no-install-recommends --allow-downgrades -o Dpkg::Options::=--force-confold -o Dpkg::Use-Pty=0)

package_version() {
  local status='' version=''
  # shellcheck disable=SC2016 # dpkg-query's own fields
  read -r status version < <(dpkg-query -W -f '${db:Status-Status} ${Version}\n' "$1" 2>/dev/null) || true
  if [[ $status == installed || $status == triggers-* ]]; then printf '%s' "$version"; fi
}

apt_is_idle() {
  local held lock
  while read -r held; do
    for lock in "${APT_LOCKS[@]}"; do
      if [[ $held -ef $lock ]]; then return 1; fi
    done
  done < <(lslocks --noheadings --notruncate --output PATH)
}

# wait_for_apt [<seconds>]: waits until no other apt or dpkg is running; ends the script when that takes longer.
wait_for_apt() {
  if apt_is_idle; then return 0; fi
  printf 'Waiting for another package installation.\n'
  if wait_for "${1:-$APT_WAIT_SECONDS}" apt_is_idle; then return 0; fi
  fact reason "Another package installation is still running on ${HOSTNAME%%.*}."
  fact fix "Wait until it has finished, then try again."
  exit 75
}

# when_apt_is_idle <command...>: for every call of apt and dpkg that takes a lock; repeats it if another was faster. Apt's own
# timeout covers only one of the locks, and dpkg has none.
when_apt_is_idle() {
  local end=$((SECONDS + APT_WAIT_SECONDS))
  while true; do
    wait_for_apt "$((end - SECONDS))"
    if DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 "$@"; then return 0; fi
    if apt_is_idle; then return 1; fi
  done
}

# hold_unit <unit>: keeps Debian from starting the unit with the default configuration when its package is installed. A mask
# would also keep the package from enabling it, so this is a condition that is never true, in /run: a reboot removes it.
hold_unit() {
  # A package also looks missing while another apt upgrades it, and that one must be able to restart the unit.
  wait_for_apt
  mkdir -p "/run/systemd/system/$1.d"
  printf '[Unit]\nConditionPathExists=/run/keybuzz-released\n' >"/run/systemd/system/$1.d/keybuzz-hold.conf"
}

# release_unit <unit>: undoes hold_unit, also that of an earlier script that was cut off.
release_unit() {
  if [[ ! -e /run/systemd/system/$1.d/keybuzz-hold.conf ]]; then return 0; fi
  rm -- "/run/systemd/system/$1.d/keybuzz-hold.conf"
  # There may be other drop-ins.
  rmdir -- "/run/systemd/system/$1.d" 2>/dev/null || true
  systemctl daemon-reload
}

# ensure_package <name> [<unit that must not start by itself>...]: any installed version will do.
ensure_package() {
  local package=$1 unit
  if [[ -z $(missing_packages "$package") ]]; then return 0; fi
  if applying; then for unit in "${@:2}"; do hold_unit "$unit"; done; fi
  ensure_packages "$package"
  if applying; then for unit in "${@:2}"; do release_unit "$unit"; done; fi
}

# missing_packages <name>...: prints those that are not installed, one a line.
missing_packages() {
  local package
  for package; do
    if [[ -z $(package_version "$package") ]]; then printf '%s\n' "$package"; fi
  done
}

# ensure_packages <name>...: installs all that are missing at once. Call hold_unit first for units that must not start.
ensure_packages() {
  local package
  local -a missing
  mapfile -t missing < <(missing_packages "$@")
  if ((${#missing[@]} == 0)); then return 0; fi
  if applying; then install_packages "${missing[@]}"; else plan_packages "${missing[@]}"; fi
  for package in "${APT_REMOVALS[@]}"; do change package "$package" removed; done
}

# simulate_install <name[=version]>...: sets APT_REMOVALS (names) and APT_DIFF (versions that go and come), without a lock or the
# network. Returns 1 and sets APT_ERROR when apt can't install them.
simulate_install() {
  local output line install='^Inst ([^ ]+) (\[([^ ]+)\] )?\(([^ ]+)' removal='^(Remv|Purg) ([^ ]+)'
  APT_REMOVALS=() APT_DIFF=()
  if ! output=$(apt-get -s "${APT_INSTALL[@]}" "$@" 2>&1); then
    printf '%s\n' "$output"
    APT_ERROR=$(sed -n '/^E: /{s///;s/\.$//;p;q}' <<<"$output")
    return 1
  fi
  while read -r line; do
    if [[ $line =~ $removal ]]; then
      APT_REMOVALS+=("${BASH_REMATCH[2]}")
    elif [[ $line =~ $install ]]; then
      if [[ -n ${BASH_REMATCH[3]} ]]; then APT_DIFF+=("-${BASH_REMATCH[1]} ${BASH_REMATCH[3]}"); fi
      APT_DIFF+=("+${BASH_REMATCH[1]} ${BASH_REMATCH[4]}")
    fi
  done <<<"$output"
}

dpkg_is_unfinished() { [[ -n $(dpkg --audit) || -n $(ls -A "${DPKG_ADMINDIR:-/var/lib/dpkg}/updates") ]]; }

# plan_packages <name>...: dependencies are a diff, not changes: they vary with the package lists and with what earlier
# steps install, which must not void an approval.
plan_packages() {
  local package
  if ! simulate_install "$@"; then
    # install_packages first updates the lists and lets dpkg finish; any other obstacle would still be there.
    if apt-get download --print-uris "$@" >/dev/null 2>&1 && apt_is_idle && ! dpkg_is_unfinished; then
      refuse "Can't install $*: $APT_ERROR." "Resolve the conflict that apt-get -s install $* shows, then try again."
    fi
    APT_DIFF=("Dependencies are not known yet. Nothing is removed without a new plan.")
  fi
  for package; do change package "$package" 'newest, predicted'; done
  if ((${#APT_DIFF[@]} > 0)); then printf '| %s\n' "${APT_DIFF[@]}"; fi
}

# update_package_lists [<option>...]: returns 1 and sets APT_ERROR if another try may help. Ends the script if a repository is unusable.
update_package_lists() {
  local output status=0 unusable="E: (The repository|Repository) '([^']+) (In)?Release' ([^"$'\n'"]+)"
  output=$(apt-get update -q -y "$@" 2>&1) || status=$?
  printf '%s\n' "$output"
  if ((status == 0)); then return 0; fi
  if [[ $output =~ $unusable ]]; then
    fail "The apt repository ${BASH_REMATCH[2]} ${BASH_REMATCH[4]%.}." "Correct or remove it in /etc/apt, then try again."
  fi
  APT_ERROR=$(sed -n '/^E: /{s///;s/\.$//;p;q}' <<<"$output")
  return 1
}

# install_packages <name>...
install_packages() {
  local package
  wait_for_apt
  # After an installation that was cut off (power loss, a killed script) apt refuses to work until this is done.
  if dpkg_is_unfinished && ! when_apt_is_idle dpkg --force-confold --configure -a; then
    fail "Could not finish an earlier package installation." "Run apt-get --fix-broken install, then try again."
  fi
  if [[ $APT_UPDATED == no ]]; then
    if ! wait_for 120 when_apt_is_idle update_package_lists; then
      fail "apt-get update failed for 120 s: $APT_ERROR." "Check the host's network and its apt sources, then try again."
    fi
    APT_UPDATED=yes
  fi
  if ! when_apt_is_idle install_as_planned "$@"; then fail "Could not install $*." "See the log for the cause, then try again."; fi
  for package; do change package "$package" "$(package_version "$package")"; done
}

# install_as_planned <name>...: refuses to remove a package that is not in KEYBUZZ_REMOVALS, those that the plan showed.
install_as_planned() {
  local package
  local -a missing unplanned=() options=()
  # Another apt may have installed one of them meanwhile; naming it would upgrade it, and restart its service.
  mapfile -t missing < <(missing_packages "$@")
  simulate_install "${missing[@]}" || return 1
  for package in "${APT_REMOVALS[@]}"; do
    if [[ " ${KEYBUZZ_REMOVALS:-} " != *" $package "* ]]; then unplanned+=("$package"); fi
  done
  if ((${#unplanned[@]} > 0)); then
    refuse "Installing $* would remove ${unplanned[*]}, which the plan did not show." "Resume the run to review the new plan."
  fi
  if ((${#APT_REMOVALS[@]} == 0)); then options+=(--no-remove); fi
  apt-get "${APT_INSTALL[@]}" "${options[@]}" "${missing[@]}"
}

unit_is() { systemctl --quiet "is-$2" "$1" 2>/dev/null; }

# ensure_service <unit> [restart|reload]: enables and starts the unit, or does the action that is named or pending. If the
# first start fails, systemd may retry it (Restart=). If the script sets START_SECONDS, the function waits that long for the unit.
ensure_service() {
  local unit=$1 action=${2:-$(read_pending "$1")}
  if applying; then release_unit "$unit"; fi
  if applying && [[ $(systemctl show -p NeedDaemonReload --value "$unit") == yes ]]; then systemctl daemon-reload; fi
  if ! unit_is "$unit" enabled; then
    change service "$unit" enabled
    if applying; then systemctl --quiet enable "$unit"; fi
  fi
  if ! unit_is "$unit" active; then
    action=start
  elif [[ -z $action || $action == later* ]]; then
    if [[ -n ${PLANNED[$unit]:-} ]]; then change setting "$unit" "takes effect only after a restart, which a deploy leaves to you"; fi
    return 0
  fi
  change service "$unit" "$action"
  if ! applying; then return 0; fi
  # Clear systemd's limit for repeated starts: the cause of earlier failures may be gone.
  if [[ $action != reload ]]; then systemctl reset-failed "$unit" 2>/dev/null || true; fi
  if ! systemctl "$action" "$unit" && ! comes_up "$unit"; then
    fail_unit "$unit" "$action"
  fi
  clear_pending "$unit"
}

# fail_unit <unit> <action that failed>: prints the unit's last log lines, and fails.
fail_unit() {
  journalctl --no-pager -q -n 20 -u "$1" || true
  fail "$1 did not $2." "See the log for the cause, or journalctl -u $1 on the host."
}

comes_up() { ((START_SECONDS > 0)) && wait_for "$START_SECONDS" unit_is "$1" active; }

# abort_galera_start <unit>: call it before a stop. A node that waits for its cluster ignores SIGTERM, and its unit forbids
# SIGKILL, so the stop would hang for ten minutes or more. It has nothing to save yet.
abort_galera_start() {
  if [[ $1 != mariadb.service || $(systemctl show -p SubState --value "$1") != start ]]; then return 0; fi
  systemctl stop --no-block "$1"
  # It may end by itself just before the signal.
  systemctl kill --signal=KILL "$1" || true
}

# stop_for_good <unit>: stops and disables it.
stop_for_good() {
  if ! unit_is "$1" active && ! unit_is "$1" enabled; then return 0; fi
  change service "$1" "stopped and disabled"
  if applying; then abort_galera_start "$1"; fi
  if applying && ! systemctl --quiet disable --now "$1"; then
    fail "Could not stop $1." "See journalctl -u $1 on the host."
  fi
}

# has_mount <resolved path>: a file system is mounted there or below.
has_mount() {
  local point
  while read -r point; do
    if [[ ${point@E}/ == "$1"/* ]]; then return 0; fi
  done < <(findmnt -rn -o TARGET)
  return 1
}

# list_movable <resolved directory>: prints, each with a NUL, what is in it apart from its mounts, which are listed in turn.
list_movable() {
  local entry
  while IFS= read -r -d '' entry; do
    if has_mount "$entry"; then list_movable "$entry"; else printf '%s\0' "$entry"; fi
  done < <(find "$1" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name 'removed-*' -print0)
}

# move_aside <directory>: renames it instead of deleting it, with the date; a fact has the new name. A volume stays where it is
# mounted, so what is on it goes into a directory removed-<date> there.
move_aside() {
  local path suffix entry kept=''
  local -a entries=()
  if [[ ! -d $1 ]]; then return 0; fi
  path=$(realpath -- "${1%/*}")/${1##*/}
  if has_mount "$path"; then
    mapfile -d '' entries < <(list_movable "$path")
    if ((${#entries[@]} == 0)); then return 0; fi
  fi
  change directory "$1" "kept under a new name with the date"
  if ! applying; then return 0; fi
  suffix=removed-$(date -u +%Y%m%dT%H%M%SZ)
  if ((${#entries[@]} == 0)); then
    kept=$1.$suffix
    mv -T -- "$1" "$kept" || fail "Could not rename $1." "See the log for the cause, then try again."
  fi
  for entry in "${entries[@]}"; do
    path=${entry%/*}/$suffix
    if [[ ! -d $path ]]; then kept+=${kept:+, }$path; fi
    { install -d -m 0700 -- "$path" && mv -t "$path" -- "$entry"; } || fail "Could not move $entry aside." "See the log for the cause, then try again."
  done
  fact "kept-${1##*/}" "$kept"
}

# report_kept <path up to the date>: names every such directory, since a repair that was cut off has left some data in an earlier one.
report_kept() {
  local path kept=''
  for path in "$1"*; do
    if [[ -d $path ]]; then kept+=${kept:+, }$path; fi
  done
  if [[ -n $kept ]]; then fact kept-data "$kept"; fi
}

# ensure_drop_in <unit> [<line for its [Service] section>...]: adds the lines, and lets systemd retry the start without limit.
# A unit can't bind to its address before the network is up, and systemd would give up after five quick failures. It takes
# effect at the next start.
ensure_drop_in() {
  ensure_dir "/etc/systemd/system/$1.d" 0755 root:root
  ensure_file "/etc/systemd/system/$1.d/keybuzz.conf" 0644 root:root drop_in "${@:2}"
}

drop_in() {
  printf '%s\n' '# Written by keybuzz.' '[Unit]' 'Wants=network-online.target' 'After=network-online.target' \
    'StartLimitIntervalSec=0' '' '[Service]' 'RestartSec=1' "$@"
}

# remove_drop_ins <unit>: all of ours.
remove_drop_ins() {
  local file
  for file in "/etc/systemd/system/$1.d"/keybuzz{,-volumes}.conf; do remove_file "$file"; done
}

# ensure_user <name> <home>: a system user without a shell.
ensure_user() {
  if getent passwd "$1" >/dev/null; then return 0; fi
  change user "$1" "system, $2"
  if applying; then useradd --system --user-group --home-dir "$2" --no-create-home --shell /usr/sbin/nologin "$1"; fi
}

# sysctl_value <key>: sets FOUND to the kernel's current value; empty for an unknown key.
sysctl_value() {
  FOUND=''
  IFS= read -r FOUND 2>/dev/null <"/proc/sys/${1//.//}" || true
  FOUND=${FOUND//$'\t'/ }
}

# ensure_sysctl <module> <key=value>...: sets them now, and writes all of that module's settings for the next boot.
ensure_sysctl() {
  local setting
  ensure_file "/etc/sysctl.d/60-keybuzz-$1.conf" 0644 root:root printf '%s\n' "${@:2}"
  for setting in "${@:2}"; do
    sysctl_value "${setting%%=*}"
    if [[ $FOUND == "${setting#*=}" ]]; then continue; fi
    change sysctl "${setting%%=*}" "${setting#*=}"
    if applying; then sysctl -q -w "$setting"; fi
  done
}

# move_entries <from> <to> [<test of find>...]: can be repeated after a crash, also between two file systems.
move_entries() {
  local entries
  if [[ ! -e $1 ]]; then return 0; fi
  # An empty entry stands for a failure of find, whose exit status is lost here.
  mapfile -d '' entries < <(find "$1" -mindepth 1 -maxdepth 1 "${@:3}" -print0 || printf '\0')
  if ((${#entries[@]} == 0)); then return 0; fi
  if [[ -z ${entries[-1]} ]]; then fail "Could not list the files in $1." "Check its disk, then resume the run."; fi
  if [[ $(findmnt -no TARGET -T "$1") == "$(findmnt -no TARGET -T "$2")" ]]; then
    mv -t "$2" -- "${entries[@]}"
  else
    cp -a -t "$2" -- "${entries[@]}" && sync -f -- "$2" && rm -r -- "${entries[@]}"
  fi || fail "Could not move data from $1 to $2." "See the log for the cause, then resume the run."
}
