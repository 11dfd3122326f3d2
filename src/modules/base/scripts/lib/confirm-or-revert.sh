# shellcheck shell=bash
# Purpose: let the host revert a change of sshd and firewall by itself, unless it is confirmed in time.
# Changes: /var/lib/keybuzz/access, a systemd unit and a timer, until the change is confirmed.

ACCESS=/var/lib/keybuzz/access
ACCESS_LOCK=/var/lib/keybuzz/access.lock
ROLLBACK=keybuzz-access-rollback
SSHD_OWN=/etc/ssh/sshd_config.d/00-keybuzz.conf
ACCESS_FILES=("$SSHD_OWN" /etc/default/ufw /etc/ufw/ufw.conf /etc/ufw/user.rules /etc/ufw/user6.rules)

is_armed() { [[ -e $ACCESS/armed ]]; }

# The unit's program: it must not depend on anything that a deploy may change.
rollback_program() {
  printf '#!/bin/bash\n# Written by keybuzz: reverts changes of sshd and firewall that were not confirmed.\n'
  printf 'exec 9>>%q\nflock 9\ncd %q || exit 0\n' "$ACCESS_LOCK" "$ACCESS"
  printf 'files=(%s)\n' "${ACCESS_FILES[*]}"
  cat <<'END'
if [[ ! -e armed ]]; then exit 0; fi
if ! grep -qs '^ENABLED=yes' kept/etc/ufw/ufw.conf; then ufw --force disable; fi
for file in "${files[@]}"; do
  if [[ -e kept$file ]]; then cp -a -- "kept$file" "$file"; else rm -f -- "$file"; fi
done
if grep -qs '^ENABLED=yes' /etc/ufw/ufw.conf; then ufw reload; fi
if systemctl --quiet is-active ssh.socket; then systemctl restart ssh.service; else systemctl reload-or-restart ssh.service; fi
date -u +%FT%TZ >taken-back
rm -f armed
END
}

# It is enabled, so that a reboot before the confirmation reverts the change, too.
rollback_unit() {
  cat <<END
# Written by keybuzz; gone once the change of sshd and firewall is confirmed.
[Unit]
Description=Revert changes of sshd and firewall that were not confirmed
After=ssh.service ufw.service
ConditionPathExists=$ACCESS/armed

[Service]
Type=oneshot
ExecStart=/bin/bash $ACCESS/rollback

[Install]
WantedBy=multi-user.target
END
}

back_up_access() {
  local file
  rm -rf -- "$ACCESS"
  (umask 077 && mkdir -p -- "$ACCESS/kept")
  for file in "${ACCESS_FILES[@]}"; do
    if [[ -e $file ]]; then cp -a --parents -- "$file" "$ACCESS/kept"; fi
  done
  rollback_program >"$ACCESS/rollback"
  rollback_unit >"/etc/systemd/system/$ROLLBACK.service"
  systemctl daemon-reload
  systemctl --quiet enable "$ROLLBACK.service"
  sync -f "$ACCESS"
  : >"$ACCESS/armed"
}

# arm_rollback <seconds>: backs up the files, and sets the timer that reverts them. If an earlier change is just being
# reverted, it waits for that, so that the backup is complete.
arm_rollback() {
  if ! applying; then return 0; fi
  (umask 077 && mkdir -p -- "${ACCESS_LOCK%/*}")
  exec 9>>"$ACCESS_LOCK"
  flock 9
  if ! is_armed; then back_up_access; fi
  systemctl stop "$ROLLBACK.timer" 2>/dev/null || true
  # If the old timer fired since we took the lock, its service waits for it, and would then revert the new change.
  systemctl stop "$ROLLBACK.service" 2>/dev/null || true
  if ! systemd-run --quiet --unit="$ROLLBACK.service" --on-active="$1" --timer-property=AccuracySec=1s; then
    fail "systemd could not start the timer that reverts changes of sshd and firewall." \
      "See journalctl -n 50 on the host. Neither was changed."
  fi
  exec 9>&-
}

disarm() {
  systemctl stop "$ROLLBACK.timer" 2>/dev/null || true
  systemctl --quiet disable "$ROLLBACK.service" 2>/dev/null || true
  rm -f -- "/etc/systemd/system/$ROLLBACK.service"
  systemctl daemon-reload
}

# forget_rollback: removes what is left of an earlier run's revert, which confirm_access would else report again.
forget_rollback() {
  if ! applying || is_armed || [[ ! -e $ACCESS ]]; then return 0; fi
  disarm
  rm -rf -- "$ACCESS"
}

# confirm_access: keeps the change for good. Fails when it was already reverted.
confirm_access() {
  exec 9>>"$ACCESS_LOCK"
  flock 9
  if is_armed; then
    rm -f -- "$ACCESS/armed"
    disarm
    rm -rf -- "$ACCESS"
    fact access confirmed
  elif [[ -e $ACCESS/taken-back ]]; then
    fact access taken-back
    fail "New SSH connections failed, so the host reverted its sshd and firewall settings." \
      "Find the cause with ufw show added and sshd -T, then resume."
  else
    fact access unchanged
  fi
}
