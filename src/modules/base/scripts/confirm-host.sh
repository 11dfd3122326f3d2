#!/usr/bin/env bash
# needs: lib.sh confirm-or-revert.sh
#
# Purpose: confirm deploy-host.sh's changes of sshd and firewall. That this runs proves that we can still log in.
# Changes: removes the timer that would revert the changes, and its files.
# Exit codes: 0 done, also when there was nothing to confirm; 1 the changes were already reverted.
# Safe to repeat: yes.

main() {
  confirm_access
}

main "$@" </dev/null
