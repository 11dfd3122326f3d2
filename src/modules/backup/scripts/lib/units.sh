# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# needs: lib.sh hardening.sh
#
# Purpose: the systemd units that take and test backups.
# Inputs: SOURCES (names), STREAMED (those with a stream).

VOLUME=/opt/keybuzz/backup
SETTINGS_DIRECTORY=/etc/keybuzz-backup
PROGRAM_DIRECTORY=/usr/local/lib/keybuzz-backup
RECEIVER_UNIT=restic-rest-server.service

# list_units: prints those that must be active.
list_units() {
  local source
  for source in "${STREAMED[@]}"; do printf '%s\n' "keybuzz-stream@$source.service" "keybuzz-upkeep@$source.timer"; done
  for source in "${SOURCES[@]}"; do printf '%s\n' keybuzz-{backup,restore-test}"@$source.timer"; done
}

# report_stopped: names the units on stdin that are stopped or disabled.
report_stopped() {
  fact stopped-units "$(xargs systemctl show -p Id,ActiveState,UnitFileState |
    awk -v RS= '!/ActiveState=activ/ || !/UnitFileState=enabled/' | sed -n 's/^Id=//p')"
}

# report_outdated: names the installed files of the jobs that differ from this version's. Only a deploy replaces them.
report_outdated() {
  local name path outdated=()
  for name in "${!PYTHON_FILES[@]}"; do
    path=$PROGRAM_DIRECTORY/$name
    if [[ -f $path ]] && ! holds "$path" "${PYTHON_FILES[$name]%$'\n'}"; then outdated+=("$name"); fi
  done
  # All jobs have the same limits, so one unit stands for them. The orchestrator adds lines at its end.
  path=/etc/systemd/system/keybuzz-backup@.service
  if [[ -f $path && $(<"$path") != "$(backup_unit)"* ]]; then outdated+=("${path##*/}"); fi
  fact outdated-files "${outdated[*]}"
}

# A job is root, and starts a unit without privileges for each program that unpacks or runs what a source has sent (sandbox.py).
# The job needs CAP_SYS_ADMIN to mount the volume with nosymfollow. To enter the network of a scratch copy, it also needs
# CAP_SYS_PTRACE.
# MemoryMax is the same as MEMORY_PERCENT in sandbox.py.
# An off-site store behind sftp or rclone needs root's own settings, in which rclone renews its tokens.
JOB_LIMITS=(
  "ReadWritePaths=$VOLUME -/root/.config/rclone" ProtectHome=read-only
  CacheDirectory=keybuzz-backup CacheDirectoryMode=0700
  RuntimeDirectory=keybuzz-backup RuntimeDirectoryMode=0700 RuntimeDirectoryPreserve=yes
  'CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_KILL CAP_SETGID CAP_SETUID CAP_SYS_ADMIN CAP_SYS_PTRACE'
  'RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK' 'RestrictNamespaces=mnt net'
  'SystemCallFilter=@system-service mount mount_setattr'
  MemoryMax=75%
)

# job_unit <job> <description> <more lines>...
job_unit() {
  cat <<END
# Written by keybuzz.
[Unit]
Description=$2
Wants=network-online.target
After=network-online.target
RequiresMountsFor=$VOLUME
StartLimitIntervalSec=0

[Service]
ExecStart=/usr/bin/python3 -u $PROGRAM_DIRECTORY/jobs.py $1 %i
END
  printf '%s\n' "${HARDENING[@]}" "${JOB_LIMITS[@]}" "${@:3}"
}

# recorded_unit <job> <description> <more lines>...: for a job that leaves a result, even if it is killed.
recorded_unit() {
  job_unit "$1" "$2" Type=oneshot TimeoutStartSec=12h \
    "ExecStopPost=/usr/bin/python3 $PROGRAM_DIRECTORY/jobs.py $1 %i \$SERVICE_RESULT" "${@:3}"
}

# backup_unit <more lines>...
# shellcheck disable=SC2120 # program.sh passes the lines.
backup_unit() { recorded_unit backup 'Back up %i' "$@"; }

# timer_unit <calendar event>
timer_unit() {
  printf '%s\n' '# Written by keybuzz.' '[Timer]' "OnCalendar=$1" AccuracySec=1s Persistent=true '' '[Install]' WantedBy=timers.target
}
