# shellcheck shell=bash
# needs: services.sh
#
# Purpose: find out why a service can't start, in its own words, or can't find its cluster.

START_ERROR_WORDS="error|fatal|panic|fail|can't|cannot|could not|unable|denied"
# Of systemd's "Main process exited".
PROCESS_EXIT_MESSAGE=98e322203f7a4ed290d09fe03c09fe15

# has_failed: the service has ended by itself with an error. One that was stopped or killed has none to report.
has_failed() {
  local unit
  if [[ $RUNTIME == docker ]]; then
    [[ $(inspect_container "$SERVICE" '{{.State.ExitCode}}') != @(''|0|137|143) ]]
    return
  fi
  # In one call, as a unit that keeps crashing changes its state all the time.
  unit=" $(systemctl show -p SubState,NRestarts,Result,ExecMainStatus "$SERVICE" | tr '\n' ' ')"
  if [[ $unit == *SubState=@(start|running|condition|auto-restart)* && $unit != *'NRestarts=0 '* ]]; then
    # During the next attempt, only the journal knows how the last one ended. 9 and 15 are signals.
    [[ $(journalctl --quiet --boot --lines 1 --output cat --output-fields EXIT_STATUS "UNIT=$SERVICE" \
      "MESSAGE_ID=$PROCESS_EXIT_MESSAGE" COMMAND=ExecStart _PID=1) != @(''|0|9|15|137|143) ]]
  else
    [[ $unit == *Result=@(exit-code|core-dump|protocol)* && $unit != *ExecMainStatus=@(137|143)* ]]
  fi
}

# own_log <number>: prints the last lines that the service has written, without those of systemd about it.
own_log() {
  if [[ $RUNTIME == docker ]]; then
    service_logs "$1"
  else
    journalctl --no-pager --quiet --boot --lines "$1" --output cat "_SYSTEMD_UNIT=$SERVICE"
  fi
}

# report_error <key> <text>: the fact `<key>.error`, without anything that may be a password.
report_error() {
  fact_if_set "$1.error" "$(redact "${2:0:2000}" | tr -s '[:cntrl:]' ' ' |
    sed -E 's/^ +//; s,://[^/@ ]*@,://<hidden>@,g; s/((pass(wd|word)?|secret|token|masterauth)\b).+/\1 <hidden>/I')"
}

# report_start_error <key> [<extended regex of the errors that the module knows> [<log file>...]]: if the service has failed,
# reports the last known error in its log, or else the last line that looks like one.
report_start_error() {
  local log line
  if ! has_failed; then return 0; fi
  log=$({ own_log 40 && tail -q -n 40 -- /dev/null "${@:3}"; } 2>/dev/null | tr -d '\0') || true
  line=$(grep -aiE -- "${2:-$START_ERROR_WORDS}" <<<"$log" || grep -aiE -- "$START_ERROR_WORDS" <<<"$log") || return 0
  report_error "$1" "${line##*$'\n'}"
}

# report_cut_off <port> <address of a node>...: reports when all nodes but this host's are silent on that port. It can take
# seconds, so it is only for a node that misses its peers.
report_cut_off() {
  local address states
  states=$(for address in "${@:2}"; do
    if [[ $address != "$ADDRESS" ]]; then port_state "$address" "$1" & fi
  done)
  if [[ $states == +(silent) ]]; then fact network.cut-off "$1"; fi
}
