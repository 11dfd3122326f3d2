# shellcheck shell=bash
# needs: program.sh
#
# Purpose: the program, service and timer that tell HAProxy which Redis the Sentinels consider the primary.
# Changes: those of ensure_updater.

UPDATER=keybuzz-redis-update-master
UPDATER_RESULT=/run/$UPDATER/result
UPDATER_UNITS=/etc/systemd/system

# LogLevelMax keeps each start and end, every 2 s, out of the journal.
updater_service() {
  cat <<END
# Written by keybuzz.
[Unit]
Description=KeyBuzz: route HAProxy to the Redis primary
StartLimitIntervalSec=0

[Service]
Type=oneshot
ExecStart=$(program_command redis-update-master) $UPDATER_RESULT
RuntimeDirectory=$UPDATER
RuntimeDirectoryPreserve=yes
TimeoutStartSec=6
LogLevelMax=notice
END
}

updater_timer() {
  cat <<END
# Written by keybuzz.
[Unit]
Description=KeyBuzz: route HAProxy to the Redis primary, every 2 s

[Timer]
OnActiveSec=0
OnUnitActiveSec=2s
AccuracySec=100ms

[Install]
WantedBy=timers.target
END
}

# ensure_updater <backend>: the script needs updater.py.
ensure_updater() {
  ensure_program redis-update-master updater.py "backend $1"
  ensure_file "$UPDATER_UNITS/$UPDATER.service" 0644 root:root updater_service
  with_restart "$UPDATER.timer" ensure_file "$UPDATER_UNITS/$UPDATER.timer" 0644 root:root updater_timer
  if applying && [[ $(systemctl show -p NeedDaemonReload --value "$UPDATER.service") == yes ]]; then systemctl daemon-reload; fi
  ensure_service "$UPDATER.timer"
}

# has_result: the timer has written a result since it was deployed.
has_result() { [[ -f $UPDATER_RESULT ]]; }
