#!/usr/bin/env bash
# needs: lib.sh confirm-or-revert.sh
#
# Purpose: confirm deploy-host.sh's changes of sshd and firewall. That this runs proves that we can still log in.
# Changes: removes the timer that would revert the changes, and its files.

main() {
  confirm_access
}

main "$@" </dev/null
