#!/usr/bin/env bash
# needs: lib.sh system.sh kubectl.sh k3s-config.sh hardening.sh
#
# Purpose: let this master push an etcd snapshot and the server token whenever the backup host wants them. Nothing restarts.
# Inputs: BACKUP_ADDRESS, SECOND (of each minute, at which it looks for a request).
# Secrets: TRANSFER_PASSWORD
# Changes: a timer with its program and settings, and the packages curl and restic.

PUSH=keybuzz-push-k3s

# The other side is lib/backup/k3s_driver.py.
push_program() {
  cat <<'END'
#!/bin/bash
# Written by keybuzz.
set -euo pipefail
shopt -s nullglob

url=http://k3s:$RESTIC_PASSWORD@$BACKUP_ADDRESS:8000/k3s
inbox=$(printf 'url = %s\n' "$url/inbox/config" | curl -q -sf --noproxy '*' --max-time 5 -K - | head -c 64) || exit 0
if [[ ! $inbox =~ ^inbox-[0-9a-f]{16}$ ]] || grep -qsxF "$inbox" /run/keybuzz-push-k3s; then exit 0; fi

# A master that is cut off has old data.
k3s kubectl --request-timeout=10s get --raw /readyz >/dev/null
echo "$inbox" >/run/keybuzz-push-k3s

# K3s never deletes a snapshot that was taken on demand.
clean_up() {
  rm -f snapshot token
  for file in "$SERVER"/db/snapshots/keybuzz-push-*; do k3s etcd-snapshot delete "${file##*/}"; done
}

cd "$STATE_DIRECTORY"
clean_up
trap clean_up EXIT
k3s etcd-snapshot save --name=keybuzz-push
cp "$SERVER"/db/snapshots/keybuzz-push-* snapshot
cp "$SERVER/token" token
RESTIC_REPOSITORY=rest:$url/$inbox timeout 240 restic --no-cache --quiet backup snapshot token
END
}

# push_unit <data directory of K3s>
# It never counts as failed: another master may have been faster, and the backup host reports if none has pushed.
push_unit() {
  cat <<END
# Written by keybuzz.
[Unit]
Description=Push a snapshot of K3s if the backup host wants one
ConditionPathExists=$ADMIN_CONFIG

[Service]
Type=oneshot
EnvironmentFile=/etc/default/$PUSH
ExecStart=-/usr/local/sbin/$PUSH
StateDirectory=$PUSH
StateDirectoryMode=0700
TimeoutStartSec=15min
# Keeps systemd from logging a start message every minute.
LogLevelMax=notice
SyslogLevel=notice
ReadWritePaths=/run $1 -/var/lib/rancher
ProtectHome=read-only
CapabilityBoundingSet=CAP_DAC_OVERRIDE
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
RestrictNamespaces=yes
SystemCallFilter=@system-service
END
  printf '%s\n' "${HARDENING[@]}"
}

main() {
  local server
  server=$(find_k3s_data)/server
  if [[ $DISTRIBUTION == kubeadm ]]; then
    refuse "This cluster was set up with kubeadm, and KeyBuzz can only back up K3s." "Add k3s to backup.exclude in platform.yaml."
  fi
  if [[ $DISTRIBUTION != k3s || ! -d $server/db/etcd ]]; then
    refuse "$HOST has no K3s with embedded etcd." "Deploy k3s first, or add k3s to backup.exclude in platform.yaml."
  fi
  # We would neither find nor delete our snapshots.
  if grep -rqsE '^[^#]*etcd-snapshot-dir' "$K3S_FILE"{,.d} /etc/systemd/system/k3s.service{,.d}; then
    refuse "K3s on $HOST has its own etcd-snapshot-dir." "Remove that setting, or add k3s to backup.exclude in platform.yaml."
  fi
  ensure_packages curl restic
  DIFF_LINES_MAX=0 ensure_file "/etc/default/$PUSH" 0600 root:root \
    printf '%s\n' "SERVER=$server" "BACKUP_ADDRESS=$BACKUP_ADDRESS" "RESTIC_PASSWORD=$TRANSFER_PASSWORD"
  ensure_file "/usr/local/sbin/$PUSH" 0755 root:root push_program
  ensure_file "/etc/systemd/system/$PUSH.service" 0644 root:root push_unit "${server%/server}"
  ensure_file "/etc/systemd/system/$PUSH.timer" 0644 root:root \
    printf '%s\n' '# Written by keybuzz.' '[Timer]' "OnCalendar=*:*:$SECOND" AccuracySec=1s '' '[Install]' WantedBy=timers.target
  ensure_service "$PUSH.timer"
}

main "$@" </dev/null
