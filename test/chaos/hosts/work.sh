# shellcheck shell=bash
# Purpose: does a little work in small pieces for chaos tests; the host's ledger records when it began and ended.
# Inputs: MARK (a file name), PIECES, PIECE_SECONDS; instead of MARK also SERVICE and ACTION (stop or start).
# Secrets: CHAOS_SECRET
# Changes: creates one empty file, or stops or starts the service.
# Exit codes: 0 done, 69 the secret did not arrive.
# Safe to repeat: yes, but the ledger shows each repetition.

directory=/var/lib/keybuzz-chaos

# A single append, so that lines of parallel processes never mix. $1: begin or end.
record() {
  printf '%s %s %s %s\n' "$1" "$unit" "$EPOCHREALTIME" "$(</proc/sys/kernel/random/boot_id)" >>"$directory/ledger"
}

# Prints the change. $1: mark file, $2: service or nothing, $3: verb
report_change() {
  if [[ -z $2 ]]; then
    [[ -e $1 ]] || printf '::change mark %s done\n' "$1"
  elif [[ $3 == start ]]; then
    printf '::change service %s.service started again, should it be stopped\n' "$2"
  elif systemctl --quiet is-active "$2.service"; then
    printf '::change service %s.service stopped\n' "$2"
  fi
}

main() {
  local mark=$directory/${MARK:-} service=${SERVICE:-} verb=${ACTION:-} unit piece
  if [[ $KEYBUZZ_MODE == check ]]; then
    report_change "$mark" "$service" "$verb"
    return 0
  fi
  [[ -n ${CHAOS_SECRET:-} ]] || return 69
  mkdir -p "$directory"
  # Our own unit is named after run, step and attempt.
  unit=$(sed -n 's|^0::.*/keybuzz-\(.*\)\.service$|\1|p' /proc/self/cgroup)
  record begin
  for ((piece = 1; piece <= PIECES; piece++)); do
    sleep "$PIECE_SECONDS"
    printf '::progress %d/%d piece %d\n' "$piece" "$PIECES" "$piece"
  done
  report_change "$mark" "$service" "$verb"
  if [[ -z $service ]]; then
    : >"$mark"
  else
    systemctl "$verb" "$service.service"
  fi
  record end
}

main "$@" </dev/null
