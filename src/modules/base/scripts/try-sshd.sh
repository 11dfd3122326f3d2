#!/usr/bin/env bash
# needs: lib.sh confirm-or-revert.sh sshd.sh host.sh
#
# Purpose: run a second sshd for one trial login of the worker, which reads from descriptor 4 and writes to descriptor 3.
# Inputs: TRIAL (new: with our new drop-in; current: with the files as they are). Before a reboot it gets no others.

# relay <peer> <address> <port> <command of sshd>...: gives sshd a TCP connection with the addresses and port of the worker's own, so
# that Match, AllowUsers and from= apply as they would after a reload, and copies stdin and stdout through it. It runs in a network
# namespace of its own, where that port is free and no firewall is in the way; sshd runs in the host's.
# It is shell, since a preview must work before Python is installed.
relay() {
  local listener input output
  ip link set lo up
  ip address replace "$1" dev lo
  # Bash can't choose the source address of a connection, but a route can.
  ip route replace local "$2" dev lo src "$1"
  SYSTEMD_LOG_LEVEL=warning systemd-socket-activate --listen="$2:$3" --accept --inetd -- "${@:4}" >/dev/null &
  listener=$!
  until [[ -n $(ss -Hltn) ]]; do
    kill -0 "$listener"
    sleep 0.01
  done
  {
    cat <&0 >&5 &
    input=$!
    cat <&5 &
    output=$!
  } 5<>"/dev/tcp/$2/$3"
  wait -n || true
  kill "$input" "$output" 2>/dev/null || true
  # The log is complete once sshd has ended.
  while grep -qs "^PPid:.$listener\$" /proc/[0-9]*/status; do sleep 0.01; done
  kill "$listener"
}

# What sshd logs of any connection.
ROUTINE='^(Connection (from|closed|reset)|Received disconnect|Disconnected from|Accepted|Postponed|debug)'

main() {
  local directory=$SSHD_DIRECTORY log
  local -a options
  read_connection
  if [[ $TRIAL == new ]]; then
    candidate_sshd
    directory=$SCRATCH_DIRECTORY
  fi
  scratch_directory
  log=$SCRATCH_DIRECTORY/log
  mapfile -t options < <(sed -n 's/^SSHD_OPTS=//p' /etc/default/ssh 2>/dev/null | xargs -r printf '%s ' | xargs -r printf '%s\n')
  export -f relay
  # In the journal, a refusal would make fail2ban ban the worker.
  if ! timeout 25 unshare --net bash -ec 'relay "$@"' bash "$PEER" "$LOCAL_ADDRESS" "$LOCAL_PORT" nsenter --net="/proc/$$/ns/net" \
    "$(command -v sshd)" -f "$directory/sshd_config" "${options[@]}" -i -E "$log" <&3 >&4 3<&- 4>&-; then
    fail "Could not start a second sshd." "Check that unshare --net and systemd-socket-activate work on the host, then try again."
  fi
  fact_if_set log "$(grep -sEv -m 1 "$ROUTINE" "$log" | tr -d '\r')"
}

main "$@" </dev/null
