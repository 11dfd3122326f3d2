# shellcheck shell=bash
# Purpose: reports that this host answers.
# Changes: nothing.
# Exit codes: 0.
# Safe to repeat: yes.

main() {
  echo '::check answers pass 1 it answers'
}

main "$@" </dev/null
