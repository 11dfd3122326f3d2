# shellcheck shell=bash
# Purpose: find what would make a deploy fail, and refuse before any change.

# require_host <private address>: we are root on Debian or Ubuntu with systemd, and the host has this address.
require_host() {
  local id
  if ((EUID != 0)); then refuse "KeyBuzz logs in as $(id -un), not as root." "Set USER_SSH to root in the inventory."; fi
  # shellcheck source=/dev/null # the host's own file
  id=$(. /etc/os-release && printf '%s' "$ID")
  case $id in
    debian | ubuntu) ;;
    *) refuse "The host runs ${id:-an unknown system}, not Debian or Ubuntu." "Reinstall it with one of them." ;;
  esac
  if [[ ! -d /run/systemd/system ]]; then refuse "systemd is not running." "Reinstall the host with systemd."; fi
  if [[ -z $(ip -o address show to "$1") ]]; then
    refuse "The host does not have the address $1." "Correct IP_PRIVEE in the inventory, or the host's network."
  fi
}

# A process in the output of ss. It chooses its own name, such as `a",pid=1`, but ss ends that before a `)`.
SOCKET_PROCESS='\("([^)]*)",pid=([0-9]+),fd=[0-9]+\)'

# find_cgroup <pid>: sets CGROUP to its control group, without what a unit or container has named below its own. It is `login`
# for what somebody has started in a session, as a user's unit or with cron, and empty when the process has ended.
find_cgroup() {
  local line login='' no_login=''
  CGROUP=''
  {
    while read -r line; do
      if [[ $line == 0::* ]]; then CGROUP=${line#0::}; fi
    done <"/proc/$1/cgroup" || true
    read -r login <"/proc/$1/loginuid" || true
    read -r no_login </proc/1/loginuid || true
  } 2>/dev/null
  CGROUP=${CGROUP/.service\/*/.service}
  CGROUP=${CGROUP/.scope\/*/.scope}
  if [[ $CGROUP == /user.slice/* || ${login:-$no_login} != "$no_login" ]]; then CGROUP=login; fi
}

# read_cgroup <pid>: prints the same.
read_cgroup() {
  find_cgroup "$1"
  printf '%s' "$CGROUP"
}

# is_of_user <pid>: an ordinary user has started it, so neither its name nor its port says what it is. A system account (below
# 1000) is none: a repair must not take a database for stopped that an admin has started by hand.
is_of_user() {
  find_cgroup "$1"
  [[ $CGROUP == login ]] && ! grep -qsE "^Uid:.($UID|[0-9]{1,3})\b" "/proc/$1/status"
}

# process_runs <argument of pgrep>...: succeeds when a process matches that is not an ordinary user's.
process_runs() {
  local pid
  for pid in $(pgrep "$@"); do
    if ! is_of_user "$pid"; then return 0; fi
  done
  return 1
}

# list_listeners <port> [--all]: prints `<program> <pid>` of each process that listens on the TCP port, one a line; those of
# ordinary users only with --all.
list_listeners() {
  local line program pid seen=''
  while read -r line; do
    while [[ $line =~ $SOCKET_PROCESS ]]; do
      line=${line#*"${BASH_REMATCH[0]}"} program=${BASH_REMATCH[1]//[[:space:]]/_} pid=${BASH_REMATCH[2]}
      if [[ $seen == *"|$pid|"* ]]; then continue; fi
      seen+="|$pid|"
      if [[ ${2:-} == --all ]] || ! is_of_user "$pid"; then printf '%s %s\n' "${program:--}" "$pid"; fi
    done
  done < <(ss -Hltnp "sport = :$1")
}

# listens <port>: succeeds when a process listens on the TCP port.
listens() { [[ -n $(list_listeners "$1") ]]; }

# list_open_ports: prints `,port...` of all TCP listeners.
list_open_ports() { ss -Hltn | awk '{ sub(/.*:/, "", $4); printf ",%s", $4 }'; }

# port_state <address> <port>: prints open, closed (connection refused) or silent.
port_state() {
  local error
  # shellcheck disable=SC2016 # the inner bash expands them
  if error=$(timeout 2 bash -c ': <"/dev/tcp/$1/$2"' bash "$1" "$2" 2>&1); then
    printf open
  elif [[ $error == *'Connection refused' ]]; then
    printf closed
  else
    printf silent
  fi
}

# require_plain <name of a secret>...: the secret needs no quotes in any of the services' configuration files.
require_plain() {
  local name
  for name; do
    if [[ ! ${!name} =~ ^[A-Za-z0-9._~+/=-]+$ ]]; then
      refuse "$name contains characters other than letters, digits and ._~+/=-." \
        "Change it in the service and in the module's credentials file."
    fi
  done
}

# require_unit <unit>: it is not masked, which links it to /dev/null.
require_unit() {
  if [[ /etc/systemd/system/$1 -ef /dev/null || /run/systemd/system/$1 -ef /dev/null ]]; then
    refuse "$1 is masked: someone stopped it on purpose." "Run systemctl unmask $1, then try again."
  fi
}

# nearest <path>: prints the path or its nearest ancestor that exists.
nearest() {
  local path=$1
  while [[ $path == */* && ! -e $path ]]; do path=${path%/*}; done
  printf '%s' "${path:-/}"
}

# is_read_only <mount options>: ext4 shows emergency_ro when it has stopped writing after an error.
is_read_only() { [[ ,$1, == *,ro,* || ,$1, == *,emergency_ro,* ]]; }

# read_file_system <path that exists>: sets FS_TYPE and FS_OPTIONS. Of several mounts on one directory the last is in effect.
read_file_system() {
  local mounts
  mounts=$(findmnt -rn -o FSTYPE,OPTIONS -T "$1")
  read -r FS_TYPE FS_OPTIONS <<<"${mounts##*$'\n'}"
}

# Followed by a mount point: a line `<time> <free KiB>` for each of the last 24 hours. In memory, as the disk may be full.
DISK_HISTORY=/run/keybuzz-disk

# report_forecast <output of df -Pk>: `<days> <mount point>` of the file system that will be full first, if each goes on filling
# as it has since it had the most room. Nothing unless one has been filling for an hour.
report_forecast() {
  fact_if_set disk.forecast "$(awk -v history="$DISK_HISTORY" -v now="$EPOCHSECONDS" '
    $5 ~ /^[0-9]+%$/ {
      free = $4; point = substr($0, index($0, "% /") + 2)
      file = point; gsub("/", "-", file); file = history file
      samples = most = newest = 0
      while ((getline <file) > 0) {
        sample[++samples] = $0; newest = $1
        if ($2 > most) { most = $2; since = $1 }
      }
      close(file)
      if (most > free && now - since >= 3600) {
        days = free * (now - since) / (most - free) / 86400
        if (first == "" || days < fewest) { fewest = days; first = point }
      }
      if (now - newest < 3600) next
      for (i = samples > 24 ? 2 : 1; i <= samples; i++) print sample[i] >file
      print now, free >file
      close(file)
    }
    END { if (first != "") printf "%d %s", fewest, first }' <<<"$1" 2>/dev/null)"
}

# A file system may refuse writes while it still reports a few free blocks.
UNUSABLE_KIB=256

# report_data_disks <path>...: how much of its space and inodes the fullest of their file systems uses, in percent, and whether one
# is read-only or has nothing left. The paths need not exist.
report_data_disks() {
  local path usage columns used free most='' all='' inodes=0
  for path; do
    path=$(nearest "$path")
    # The last three columns are those of df -P, for the forecast.
    usage=$(df -k --output=ipcent,iavail,used,avail,pcent,target -- "$path") || return 0
    all+=$usage$'\n'
    read -ra columns <<<"${usage##*$'\n'}"
    free=$(number "${columns[3]}") && used=$(number "${columns[4]%\%}") || return 0
    if ((used >= ${most:-0})); then most=$used; fi
    # Btrfs reports no inodes.
    if used=$(number "${columns[0]%\%}") && ((used > inodes)); then inodes=$used; fi
    if ((free < UNUSABLE_KIB)) || [[ ${columns[0]} == 100% && ${columns[1]} == 0 ]]; then fact disk.exhausted yes; fi
    read_file_system "$path"
    if is_read_only "$FS_OPTIONS"; then fact disk.read-only "$path"; fi
  done
  fact disk.used "$most"
  fact disk.inodes-used "$inodes"
  report_forecast "$all"
}

# require_space <path> <MiB>: that much, and at least 5%, is free on the path's file system.
require_space() {
  local existing columns total available
  existing=$(nearest "$1")
  { read -r _; read -ra columns; } < <(df -Pk -- "$existing")
  if ! total=$(number "${columns[1]:-}") || ! available=$(number "${columns[3]:-}"); then
    refuse "Can't tell how much disk space is free for $1." "See df $existing on the host."
  fi
  if ((available / 1024 < $2 || available * 20 < total)); then
    refuse "Not enough disk space for $1: $((available / 1024)) MiB ($((total > 0 ? available * 100 / total : 0))%) free, $2 MiB and 5% needed." \
      "Free some space on the file system of $existing or enlarge it, then try again."
  fi
}

FSTAB=/etc/fstab
MOUNT_UNITS=/etc/systemd/system

# fstab_entry <line>: prints `<mount point> <type> <source> <options>`, with escapes such as \040; nothing for a comment.
# Not findmnt --fstab: it can't read a single line, and skips some that systemd mounts, such as `defaults # comment`.
fstab_entry() {
  local source point type options
  read -r source point type options _ <<<"${1%$'\r'}"
  if [[ -n $point && $source != '#'* ]]; then printf '%s %s %s %s\n' "$point" "${type:-auto}" "$source" "$options"; fi
}

fstab_entries() {
  local line
  if [[ ! -f $FSTAB ]]; then return 0; fi
  while read -r line || [[ -n $line ]]; do fstab_entry "$line"; done <"$FSTAB"
}

# resolve_path <path with escapes>: prints it without escapes, symbolic links and extra slashes. It need not exist.
resolve_path() { realpath -m -- "${1@E}"; }

# paths_overlap <path> <path>: they are the same, or one is below the other.
paths_overlap() { [[ $1/ == "$2"/* || $2/ == "$1"/* ]]; }

# is_mounted <mount point>: looks into a directory first, which starts an automount, and fails if that does.
is_mounted() { [[ -d $1/. || -f $1 ]] && mountpoint -q "$1"; }

is_remote() { [[ $1 == @(nfs*|cifs|smb*|ceph|*glusterfs|fuse.*) ]]; }

# list_volumes <resolved path>: prints the mount points above and below it that /etc/fstab or a mount unit has, after those that
# their bind mounts come from. `noauto` and `nofail` make no difference: the volume would hide the data when it is mounted later.
list_volumes() {
  local point type source options unit
  while read -r point type source options; do
    if [[ $type == swap || $point != /* ]]; then continue; fi
    # Looking at a share would hang while its server is down.
    if is_remote "$type"; then point=$(realpath -ms -- "${point@E}"); else point=$(resolve_path "$point"); fi
    if ! paths_overlap "$point" "$1"; then continue; fi
    if [[ ,$options, =~ ,r?bind, ]]; then
      source=$(resolve_path "$source")
      if ! paths_overlap "$source" "$1"; then list_volumes "$source"; fi
    fi
    printf '%s\n' "$point"
  done < <(fstab_entries)
  for unit in "$MOUNT_UNITS"/*.mount; do
    if [[ ! -f $unit ]]; then continue; fi
    # A mount unit is named after its mount point, which has no symbolic links.
    point=${unit##*/} point=${point%.mount} point=/${point//-//}
    if paths_overlap "${point@E}" "$1"; then printf '%s\n' "${point@E}"; fi
  done
}

# boot_volumes: prints the mount points of the local volumes that /etc/fstab mounts at boot.
boot_volumes() {
  local point type options
  while read -r point type _ options; do
    if [[ $type == swap || $point != /* || ,$options, == *,noauto,* ]] || is_remote "$type"; then continue; fi
    printf '%s\n' "${point@E}"
  done < <(fstab_entries)
}

# missing_volume <path>...: prints the first of their volumes that is not mounted, if any.
missing_volume() {
  local path point
  for path; do
    while IFS= read -r point; do
      if is_mounted "$point"; then continue; fi
      printf '%s' "$point"
      return 0
    done < <(list_volumes "$(realpath -m -- "$path")")
  done
}

# report_optional_volume <unit> <path>...: reports the first of their volumes without which the host would boot and start the unit.
report_optional_volume() {
  local unit=$1 path point name required
  for path in "${@:2}"; do
    while IFS= read -r point; do
      name=$(systemd-escape --path -- "$point")
      required=$(systemctl show -p Requires -p BindsTo --value -- "$unit" local-fs.target | tr -d '"' | sed 's/\\\\/\\/g' | tr '\n' ' ')
      # An automount makes whoever uses the directory wait for the volume.
      if [[ $point == / || " $required" == *" $name.mount "* ]] || unit_is "$name.automount" active; then continue; fi
      fact disk.optional "$unit $point"
      return 0
    done < <(list_volumes "$(realpath -m -- "$path")")
  done
}

# report_volumes <path>...
report_volumes() { fact_if_set disk.unmounted "$(missing_volume "$@")"; }

# require_volumes <path>...
require_volumes() {
  local point
  point=$(missing_volume "$@")
  if [[ -z $point ]]; then return 0; fi
  refuse "$point is not mounted on ${HOSTNAME%%.*}: data would go to the wrong disk." \
    "Stop whatever writes there, run systemctl start $(printf %q "$point"), then try again. If it is no longer used, remove it from /etc/fstab."
}

# removed_data_in <data directory>: prints where remove has kept the data on a volume that is mounted there; fails without any.
removed_data_in() { compgen -G "$1/removed-[0-9]*T[0-9]*Z" | awk 'NR == 1'; }

# require_mount <data directory>: its volumes are mounted, and the file system is writable, not in memory, and without old data.
require_mount() {
  local path removed
  require_volumes "$1"
  path=$(realpath -m -- "$1")
  if removed=$(removed_data_in "$1"); then
    refuse "$removed has the data of a removed service, which a new one could delete." \
      "Move its contents back up to use them again, or move it off the volume. Then try again."
  fi
  read_file_system "$(nearest "$path")"
  if is_read_only "$FS_OPTIONS"; then refuse "The file system of $1 is read-only." "Remount it, or check its disk."; fi
  case $FS_TYPE in
    tmpfs | ramfs) refuse "$1 is in memory ($FS_TYPE), so a reboot would delete it." "Mount a disk there, then try again." ;;
    *) ;;
  esac
}
