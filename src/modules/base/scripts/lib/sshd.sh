# shellcheck shell=bash
# Purpose: our settings for sshd, in a drop-in that is read first; the whole configuration is validated with it.
# Arguments: none; put before each script that says `# needs: lib.sh system.sh preflight.sh confirm-or-revert.sh sshd.sh`.
#            It reads SSHD, an array of `Keyword=value`, and our connection (read_connection in host.sh).
# Secrets: none.
# Changes: the drop-in, and a reload of sshd.
# Exit codes: those of lib.sh.
# Safe to repeat: yes.

SSHD_DIRECTORY=/etc/ssh

sshd_lines() {
  printf '# Written by keybuzz. The first value counts in sshd, so this file comes first.\n'
  printf '%s\n' "${SSHD[@]/=/ }"
}

# read_sshd <directory with sshd_config>: sets EFFECTIVE to the settings for our connection, and PEER_NAME to the name by
# which sshd knows us: our address, unless UseDNS is on and the name resolves back to it. Fails when sshd does.
read_sshd() {
  local name connection="addr=$PEER,laddr=$LOCAL_ADDRESS,lport=$LOCAL_PORT"
  PEER_NAME=$PEER
  EFFECTIVE=$(sshd -T -f "$1/sshd_config" -C "user=root,host=$PEER_NAME,$connection") || return 1
  sshd_value UseDNS
  if [[ $FOUND == yes ]] && read -r _ name _ < <(getent hosts "$PEER") &&
    [[ $'\n'$(getent ahosts "$name") == *$'\n'"$PEER "* ]]; then
    PEER_NAME=${name,,}
    EFFECTIVE=$(sshd -T -f "$1/sshd_config" -C "user=root,host=$PEER_NAME,$connection")
  fi
}

# sshd_value <keyword>: sets FOUND to its value in EFFECTIVE. sshd -T prints prohibit-password under its old name.
sshd_value() {
  FOUND=''
  if [[ $'\n'$EFFECTIVE =~ $'\n'"${1,,} "([^$'\n']*) ]]; then FOUND=${BASH_REMATCH[1]}; fi
  if [[ $FOUND == without-password ]]; then FOUND=prohibit-password; fi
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

# matches_pattern <text> <pattern>: only * and ? are special, as in OpenSSH.
matches_pattern() {
  local pattern=$2 special
  for special in "\\" '[' '('; do pattern=${pattern//"$special"/"\\$special"}; done
  # shellcheck disable=SC2053 # It is a pattern.
  [[ $1 == $pattern ]]
}

# is_in_network <IPv4 address> <address/bits>
is_in_network() {
  local words word part=()
  if [[ ! "$1 $2" =~ ^[0-9.]+\ [0-9.]+/[0-9]+$ ]]; then return 1; fi
  IFS=./ read -r -a words <<<"$1.$2"
  for word in "${words[@]}"; do part+=("$(number "$word")") || return 1; done
  local difference=0 index
  for index in 0 1 2 3; do difference=$((difference << 8 | part[index] ^ part[index + 4])); done
  ((difference >> (32 - part[8]) == 0))
}

# matches_login <user[@host,...]>: a host is a pattern or a network; one that is negated with ! overrules all others.
matches_login() {
  local host pattern status=1
  local -a hosts
  if ! matches_pattern root "${1%@*}"; then return 1; fi
  if [[ $1 != *@* ]]; then return 0; fi
  IFS=, read -r -a hosts <<<"${1##*@}"
  for host in "${hosts[@],,}"; do
    pattern=${host#!}
    if matches_pattern "$PEER" "$pattern" || matches_pattern "$PEER_NAME" "$pattern" || is_in_network "$PEER" "$pattern"; then
      if [[ $host == '!'* ]]; then return 1; fi
      status=0
    fi
  done
  return "$status"
}

matches_group() {
  local group
  for group in $(id -Gn root); do
    if matches_pattern "$group" "$1"; then return 0; fi
  done
  return 1
}

matches_listener() { [[ $1 == "0.0.0.0:$LOCAL_PORT" || $1 == "$LOCAL_ADDRESS:$LOCAL_PORT" ]]; }

has_list() { [[ $'\n'$EFFECTIVE == *$'\n'"$1 "* ]]; }

# list_includes <keyword> <matches_ function>: sshd -T prints a line for each entry of a list.
list_includes() {
  local keyword entry
  if ! has_list "$1"; then return 1; fi
  while read -r keyword entry; do
    if [[ $keyword == "$1" ]] && "$2" "$entry"; then return 0; fi
  done <<<"$EFFECTIVE"
  return 1
}

list_omits() { has_list "$1" && ! list_includes "$@"; }

# find_lockout: sets LOCKOUT to the keyword in EFFECTIVE that refuses our login, if any. sshd -T shows these settings, but
# does not apply them; sshd_config(5) has the rules.
find_lockout() {
  LOCKOUT=''
  sshd_value AuthenticationMethods
  if [[ ${FOUND:-any} != any && " $FOUND " != *' publickey '* ]]; then LOCKOUT=AuthenticationMethods; fi
  sshd_value RefuseConnection
  if [[ $FOUND == yes ]]; then LOCKOUT=RefuseConnection; fi
  if list_omits allowgroups matches_group; then LOCKOUT=AllowGroups; fi
  if list_includes denygroups matches_group; then LOCKOUT=DenyGroups; fi
  if list_omits allowusers matches_login; then LOCKOUT=AllowUsers; fi
  if list_includes denyusers matches_login; then LOCKOUT=DenyUsers; fi
}

# port_is_from_config: fails when a reload can't close our port: it is that of ssh.socket, an option or another sshd.
port_is_from_config() {
  local pid
  read -r _ pid _ < <(listener_of "$LOCAL_PORT") &&
    [[ $pid == "$(systemctl show -p MainPID --value ssh.service)" ]] &&
    ! unit_is ssh.socket active && ! grep -qaE ' -[pof]' "/proc/$pid/cmdline"
}

# require_sshd: refuses when the new configuration is not valid, is overridden, or would lock us out. Our reload also puts
# into effect what others have written since the last one, and the roll-back would not undo that.
require_sshd() {
  local setting
  candidate_sshd
  if ! read_sshd "$SCRATCH_DIRECTORY" 2>"$SCRATCH_DIRECTORY/error"; then
    refuse "sshd rejects the new configuration: $(tail -n 1 "$SCRATCH_DIRECTORY/error")." \
      "Correct the file it names (sshd -t shows it, too), then try again."
  fi
  for setting in "${SSHD[@]}"; do
    sshd_value "${setting%%=*}"
    if [[ $FOUND != "${setting#*=}" ]]; then
      refuse "sshd would keep ${setting%%=*} ${FOUND:-unset} instead of ${setting#*=}: another file overrides $SSHD_OWN." \
        "Make 'Include /etc/ssh/sshd_config.d/*.conf' the first line of /etc/ssh/sshd_config, or remove the setting from its Match block."
    fi
  done
  find_lockout
  if [[ -n $LOCKOUT ]]; then
    refuse "$LOCKOUT of sshd would lock out root from $PEER." \
      "Allow root in the files below /etc/ssh, or remove the setting, then try again."
  fi
  if list_omits listenaddress matches_listener && port_is_from_config; then
    refuse "A reload of sshd would close $LOCAL_ADDRESS:$LOCAL_PORT, which KeyBuzz connects to." \
      "Correct Port and ListenAddress in the files below /etc/ssh, then try again."
  fi
}

# ensure_sshd: writes the drop-in and reloads sshd. Its unit runs sshd -t before each reload.
ensure_sshd() {
  local before=$CHANGES
  if [[ ! -f $SSHD_OWN ]] || ! holds "$SSHD_OWN" "$(sshd_lines)"; then note_pending ssh.service reload; fi
  ensure_dir "${SSHD_OWN%/*}" 0755 root:root
  ensure_file "$SSHD_OWN" 0644 root:root sshd_lines
  if ((CHANGES == before)) && [[ -z $(pending_of ssh.service) ]]; then return 0; fi
  change service ssh.service reload
  if ! applying; then return 0; fi
  # With socket activation it may not be running: then the next connection reads the new file.
  if unit_is ssh.service active && ! systemctl reload ssh.service; then
    fail "sshd did not reload." "See journalctl -u ssh on the host."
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
  find_lockout
  fact_of sshd.lockout "$LOCKOUT"
  for setting in "${SSHD[@]}"; do
    sshd_value "${setting%%=*}"
    fact "sshd.${setting%%=*}" "$FOUND"
  done
}
