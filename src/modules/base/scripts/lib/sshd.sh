# shellcheck shell=bash
# needs: preflight.sh
#
# Purpose: our settings for sshd, in a drop-in that is read first; the whole configuration is validated with it.
# Changes: the drop-in, and a reload of sshd.

SSHD_DIRECTORY=/etc/ssh
SSHD_PID_FILE=/run/sshd.pid

sshd_lines() {
  printf '# Written by keybuzz. The first value counts in sshd, so this file comes first.\n'
  printf '%s\n' "${SSHD[@]/=/ }"
}

# read_sshd <directory with sshd_config>: sets EFFECTIVE to the settings for our connection. sshd knows us by our address,
# unless UseDNS is on and the name resolves back to it. Fails when sshd does.
read_sshd() {
  local name connection="addr=$PEER,laddr=$LOCAL_ADDRESS,lport=$LOCAL_PORT"
  EFFECTIVE=$(sshd -T -f "$1/sshd_config" -C "user=root,host=$PEER,$connection") || return 1
  sshd_value UseDNS
  if [[ $FOUND == yes ]] && read -r _ name _ < <(getent hosts "$PEER") &&
    [[ $'\n'$(getent ahosts "$name") == *$'\n'"$PEER "* ]]; then
    EFFECTIVE=$(sshd -T -f "$1/sshd_config" -C "user=root,host=${name,,},$connection")
  fi
}

# sshd_value <keyword> [<output of sshd -T>]: sets FOUND to its values, one per line, by default in EFFECTIVE. sshd -T prints
# prohibit-password under its old name.
sshd_value() {
  local rest=$'\n'${2-$EFFECTIVE}
  FOUND=''
  while [[ $rest =~ $'\n'"${1,,} "([^$'\n']*)(.*) ]]; do
    FOUND+=${FOUND:+$'\n'}${BASH_REMATCH[1]}
    rest=${BASH_REMATCH[2]}
  done
  if [[ $FOUND == without-password ]]; then FOUND=prohibit-password; fi
}

# read_own_sshd: sets OWN_SETTINGS to what sshd -T prints for our drop-in alone, once. It fails without a host key.
OWN_SETTINGS=''
read_own_sshd() {
  local -a keys
  if [[ -n $OWN_SETTINGS ]]; then return 0; fi
  sshd_value HostKey
  mapfile -t keys <<<"$FOUND"
  OWN_SETTINGS=$(sshd_lines | sshd -T -f /dev/stdin "${keys[@]/#/-h}" 2>/dev/null)
}

# sshd_has <keyword>=<value>: succeeds when EFFECTIVE has this setting of ours; otherwise FOUND is what it has instead. sshd -T
# has its own spelling, such as 300 for 5m. Other files may add to a list such as AcceptEnv.
sshd_has() {
  local keyword=${1%%=*} effective
  sshd_value "$keyword"
  effective=$FOUND
  if [[ $effective == "${1#*=}" ]]; then return 0; fi
  if read_own_sshd; then
    sshd_value "$keyword" "$OWN_SETTINGS"
    if [[ $effective$'\n' == "$FOUND"$'\n'* ]]; then return 0; fi
  fi
  FOUND=${effective//$'\n'/ }
  return 1
}

# candidate_sshd: makes a copy of sshd's whole configuration with our drop-in, and sets SCRATCH_DIRECTORY to it.
candidate_sshd() {
  scratch_directory
  mkdir "$SCRATCH_DIRECTORY/sshd_config.d"
  cp -- "$SSHD_DIRECTORY"/sshd_config.d/*.conf "$SCRATCH_DIRECTORY/sshd_config.d/" 2>/dev/null || true
  sshd_lines >"$SCRATCH_DIRECTORY/sshd_config.d/${SSHD_OWN##*/}"
  sed -E "s|([[:space:]=\"])($SSHD_DIRECTORY/)?sshd_config[.]d/|\1$SCRATCH_DIRECTORY/sshd_config.d/|" \
    "$SSHD_DIRECTORY/sshd_config" >"$SCRATCH_DIRECTORY/sshd_config"
}

# port_is_from_config: fails when a reload can't close our port: it is that of ssh.socket, an option or another sshd.
port_is_from_config() {
  local pid
  pid=$(run_python system.find_listening_pid "$LOCAL_PORT") &&
    [[ $pid == "$(systemctl show -p MainPID --value ssh.service)" ]] &&
    ! unit_is ssh.socket active && ! grep -qaE ' -[pof]' "/proc/$pid/cmdline"
}

# closes_our_port: a reload with EFFECTIVE would. The trial login can't show that, as its sshd listens nowhere.
closes_our_port() {
  local listeners=$'\n'$EFFECTIVE$'\n' address
  for address in 0.0.0.0 "$LOCAL_ADDRESS"; do
    if [[ $listeners == *$'\n'"listenaddress $address:$LOCAL_PORT"$'\n'* ]]; then return 1; fi
  done
  port_is_from_config
}

report_closed_port() {
  if closes_our_port; then fact sshd.lockout "sshd would no longer listen on $LOCAL_ADDRESS:$LOCAL_PORT"; fi
}

has_own_settings() { [[ -f $SSHD_OWN ]] && holds "$SSHD_OWN" "$(sshd_lines)"; }

# changed_sshd_file: prints a file that changed since sshd last read its settings, when it also wrote its PID; nothing if none did.
changed_sshd_file() {
  if [[ ! -e $SSHD_PID_FILE ]]; then
    printf '%s' "$SSHD_DIRECTORY"
    return 0
  fi
  # Files first: a directory only tells of one that was deleted.
  find -L "$SSHD_DIRECTORY" -cnewer "$SSHD_PID_FILE" -printf '%y %p\n' 2>/dev/null | sort -r | sed -n '1s/^. //p' || true
}

# report_changed_sshd: asks the worker for a trial login (try-sshd.sh) if the next reload or reboot would change anything.
report_changed_sshd() {
  local changed
  changed=$(changed_sshd_file)
  if [[ -z $changed ]]; then return 0; fi
  fact sshd.changed "$changed"
  fact sshd.try current
}

# require_sshd: refuses when the new configuration is not valid, is overridden, or closes our port. Our reload also puts into
# effect what others have written since the last one, and the roll-back would not undo that. So in a preview it asks for a
# trial login with the new settings, and with the current ones, which a roll-back would load.
require_sshd() {
  local setting
  candidate_sshd
  if ! read_sshd "$SCRATCH_DIRECTORY" 2>"$SCRATCH_DIRECTORY/error"; then
    refuse "sshd rejects the new configuration: $(tail -n 1 "$SCRATCH_DIRECTORY/error")." \
      "Correct the file it names (sshd -t shows it, too), then try again."
  fi
  for setting in "${SSHD[@]}"; do
    if ! sshd_has "$setting"; then
      refuse "sshd would keep ${setting%%=*} ${FOUND:-unset} instead of ${setting#*=}: another file overrides $SSHD_OWN." \
        "Make 'Include /etc/ssh/sshd_config.d/*.conf' the first line of /etc/ssh/sshd_config, or remove the setting from its Match block."
    fi
  done
  if closes_our_port; then
    refuse "A reload of sshd would close $LOCAL_ADDRESS:$LOCAL_PORT, which KeyBuzz connects to." \
      "Correct Port and ListenAddress in the files below /etc/ssh, then try again."
  fi
  if applying; then return 0; fi
  fact_if_set sshd.changed "$(changed_sshd_file)"
  if has_own_settings; then fact sshd.try current; else fact sshd.try 'new current'; fi
}

# ensure_sshd: writes the drop-in and reloads sshd. Its unit runs sshd -t before each start and reload.
ensure_sshd() {
  local action=reload
  # On a reload, Debian's sshd loses the socket that systemd gave it, and exits. A restart keeps open sessions, too.
  if unit_is ssh.socket active; then action=restart; fi
  ensure_dir "${SSHD_OWN%/*}" 0755 root:root
  with_reload ssh.service ensure_file "$SSHD_OWN" 0644 root:root sshd_lines
  if [[ -z $(read_pending ssh.service) ]]; then return 0; fi
  change service ssh.service "$action"
  if ! applying; then return 0; fi
  # With socket activation it may not be running: then the next connection reads the new file.
  if unit_is ssh.service active && ! systemctl "$action" ssh.service; then
    fail "sshd did not $action." "See journalctl -u ssh on the host."
  fi
  clear_pending ssh.service
}

report_sshd() {
  local setting
  if ! read_sshd "$SSHD_DIRECTORY" 2>/dev/null; then
    fact sshd broken
    return 0
  fi
  fact sshd ok
  report_closed_port
  report_changed_sshd
  for setting in "${SSHD[@]}"; do
    if sshd_has "$setting"; then FOUND=${setting#*=}; fi
    fact "sshd.${setting%%=*}" "$FOUND"
  done
}
