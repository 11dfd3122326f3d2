# shellcheck shell=bash
# needs: system.sh python.sh write_probe.py
#
# Purpose: write through the real endpoints while a node leaves and rejoins, then report the outage and lost writes.
# Inputs: ACTION (start, stop or verdict), ENDPOINTS (name=address of each), OUTAGE_SECONDS (the longest acceptable outage),
#         NODE (only around a restart, reboot or update).
# Changes: a transient unit and a directory in /run; only the verdict, one word, stays there.
#
# A module's write-probe.sh needs its driver.py (see writes.py), and sets
#   PROBE_CHECK      the module's check that explains why an endpoint accepts no writes
#   PROBE_PACKAGES   the driver's client library
#   PROBE_SETTINGS   `key=value` of whatever else the driver needs

PROBE_PACKAGES=()
PROBE_SETTINGS=()
# A module may drop those that an adopted service lacks.
PROBE_ENDPOINTS=("${ENDPOINTS[@]}")
PROBE_PREFIX=/run/keybuzz-probe
# The writer stops by itself after this time, in case nobody else stops it.
PROBE_SECONDS_MAX=900

# run_write_probe <module>
run_write_probe() {
  PROBE_UNIT=keybuzz-probe-$1.service
  PROBE_DIRECTORY=$PROBE_PREFIX-$1
  PROBE_VERDICT=$PROBE_DIRECTORY.verdict
  case $ACTION in
    start) start_probe ;;
    stop) stop_probe ;;
    *) check_verdict ;;
  esac
}

# start_probe: runs the writer in a unit of its own, so that it outlives this script and the worker. Its bundle has the secrets,
# and is removed when it stops.
start_probe() {
  ensure_packages "${PROBE_PACKAGES[@]}"
  change probe "$PROBE_UNIT" "writes through ${ENDPOINTS[*]%%=*}, ends by itself after $PROBE_SECONDS_MAX s"
  if ! applying; then return 0; fi
  remove_probe
  umask 077
  mkdir "$PROBE_DIRECTORY"
  if [[ -n ${NODE:-} ]]; then PROBE_SETTINGS+=(pace=slow); fi
  run_python write_probe.prepare "$PROBE_DIRECTORY" "${PROBE_ENDPOINTS[*]}" "${SERVERS[*]}" "${PROBE_SETTINGS[@]}"
  printf '%s' "${PYTHON_FILES['loader.py']}" >"$PROBE_DIRECTORY/loader.py"
  print_bundle >"$PROBE_DIRECTORY/bundle"
  systemd-run --quiet --collect --unit="$PROBE_UNIT" --description="KeyBuzz test writes" --setenv=LC_ALL=C \
    --property=RuntimeMaxSec="$PROBE_SECONDS_MAX" --property=StandardInput=null --property=UMask=0077 \
    --property=ExecStopPost="/bin/rm -f $PROBE_DIRECTORY/bundle" \
    "$PYTHON" "${PYTHON_OPTIONS[@]}" "$PROBE_DIRECTORY/loader.py" "$PROBE_DIRECTORY/bundle" write_probe.write "$PROBE_DIRECTORY"
  if wait_for 10 every_endpoint_writes; then return 0; fi
  systemctl stop "$PROBE_UNIT" 2>/dev/null || true
  run_python write_probe.clean_up "$PROBE_DIRECTORY"
  remove_probe
  fail "Test writes failed for 10 s on at least one of ${PROBE_ENDPOINTS[*]}." "See the check $PROBE_CHECK of the module."
}

remove_probe() {
  systemctl stop "$PROBE_UNIT" 2>/dev/null || true
  rm -rf -- "$PROBE_DIRECTORY" "$PROBE_VERDICT"
}

# every_endpoint_writes: succeeds when each log has an acknowledged write.
every_endpoint_writes() {
  local endpoint
  for endpoint in "${PROBE_ENDPOINTS[@]}"; do
    if ! grep -q ' ok ' "$PROBE_DIRECTORY/log-${endpoint%%=*}" 2>/dev/null; then return 1; fi
  done
}

count_writes() { grep -sHc ' ok ' "$PROBE_DIRECTORY"/log-* || true; }

# has_new_writes <earlier output of count_writes>: each endpoint has acknowledged another write since.
has_new_writes() { ! grep -qxF -- "$1" <<<"$(count_writes)"; }

# stop_probe: stops the writer, if there is one, and reports. As clean-up it must succeed
# whatever was lost, so another step fails because of the verdict.
stop_probe() {
  local end was_writing=false
  if ! applying; then return 0; fi
  # A restarted node can be back before a slow proxy has followed the failover, and the rest of that pause counts, too.
  if [[ -n ${NODE:-} ]] && unit_is "$PROBE_UNIT" active; then wait_for 30 has_new_writes "$(count_writes)" || true; fi
  read -r end _ </proc/uptime
  # The silence of a writer that has ended early would count as an outage.
  if systemctl is-active --quiet "$PROBE_UNIT"; then was_writing=true; fi
  systemctl stop "$PROBE_UNIT" 2>/dev/null || true
  if [[ -e $PROBE_DIRECTORY/driver.json && $was_writing == false ]]; then
    run_python write_probe.clean_up "$PROBE_DIRECTORY"
  elif [[ -e $PROBE_DIRECTORY/driver.json ]]; then
    umask 077
    run_python write_probe.report "$PROBE_DIRECTORY" "$end" "$OUTAGE_SECONDS" >"$PROBE_DIRECTORY/report"
    sed -n 's/^::fact verdict //p' "$PROBE_DIRECTORY/report" >"$PROBE_VERDICT"
    cat -- "$PROBE_DIRECTORY/report"
  fi
  rm -rf -- "$PROBE_DIRECTORY"
}

check_verdict() {
  local verdict=''
  if [[ -f $PROBE_VERDICT ]]; then verdict=$(cat -- "$PROBE_VERDICT"); fi
  case $verdict in
    pass) ;;
    fail)
      fail "The outage was too long, or writes were lost." \
        "See the results of the test writes, and \"What can go wrong\" in the README of the module."
      ;;
    *) fail "No test writes were running, so the outage is unknown." "Check whether $PROBE_UNIT or this host was restarted." ;;
  esac
}
