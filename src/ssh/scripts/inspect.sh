# shellcheck shell=bash
# Says what is known of one piece of detached work: one answer line with its state.
# Arguments: `look` changes nothing; `forbid` makes sure that work which has not started never will (state `refused`).

# The state of work with a result. If it was killed by a shutdown of the host, that is `rebooted`, as without a result.
read_result_state() {
  local service code system
  read -r service code _ system _ <"$DIR/result"
  if [ "$service" = refused ]; then
    echo refused
  elif [ "$code" != exited ] && [ "$service" != timeout ] && [ "$system" = stopping ]; then
    echo rebooted
  else
    echo "done"
  fi
}

main() {
  local state problem=''
  [ "$1" != forbid ] || forbid_unless_started || { answer "$problem"; return; }
  state=$(look)
  [ "$state" != "done" ] || state=$(read_result_state)
  answer "$state"
}

main "$@" </dev/null
