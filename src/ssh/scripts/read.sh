# shellcheck shell=bash
# Runs the script on stdin directly in the login shell, as starting `timeout` and another bash can take longer than the
# script itself.
# Variables: KEYBUZZ_LENGTH (of the script, bytes), KEYBUZZ_LIMIT and KEYBUZZ_GRACE (seconds).
# Does nothing, and so lets `timeout` run, unless this bash is as clean as new (no options, functions or aliases from
# ~/.bashrc) and leads its process group.
if [[ $SHELLOPTS == braceexpand:hashall:interactive-comments ]] &&
  [[ ! $BASHOPTS =~ alias|glob:|failglob|nullglob|nocase|extdebug|globstar|lastpipe|errexit|xpg_echo|compat ]] &&
  ! compgen -A function >/dev/null && export LC_ALL=C PATH="$PATH" && kill -0 -- "-$$" 2>/dev/null &&
  # The cheapest pipe: since bash 5.1 a here-string is one, and Linux can open its other end through /dev/fd.
  exec {KEYBUZZ_ALIVE}<<<'' && [[ -p /dev/fd/$KEYBUZZ_ALIVE ]]; then
  trap - EXIT ERR DEBUG RETURN
  IFS=$' \t\n'
  # A truncated script is not run. No -t, with which bash 5.2 makes system calls for every byte.
  read -r -N "$KEYBUZZ_LENGTH" KEYBUZZ_TEXT || exit 1
  trap 'KEYBUZZ_STATUS=143' TERM
  read -r -u "$KEYBUZZ_ALIVE"
  exec {KEYBUZZ_HELD}>"/dev/fd/$KEYBUZZ_ALIVE"
  # With no background job and no page faults of children that have ended, nobody shares our stdout: see frames.ts.
  read -r -a KEYBUZZ_STAT <"/proc/$$/stat"
  # shellcheck disable=SC2034 # read by the script's wrapper
  if [[ -z $! && ${KEYBUZZ_STAT[10]} == 0 ]]; then KEYBUZZ_ALONE=yes; fi
  # The script and its children keep the pipe open, so we notice when the last of them exits. A background job, because
  # `wait` sometimes returns 255 instead of the status of a short process substitution (bash 5.2, 2 of 4000).
  (
    exec {KEYBUZZ_ALIVE}<&-
    eval "$KEYBUZZ_TEXT"
  ) &
  exec {KEYBUZZ_HELD}>&-
  read -r -t "$KEYBUZZ_LIMIT" -u "$KEYBUZZ_ALIVE"
  if (($? > 128)); then
    trap '' TERM
    kill -TERM -- "-$$"
    read -r -t "$KEYBUZZ_GRACE" -u "$KEYBUZZ_ALIVE"
    if (($? > 128)); then kill -KILL -- "-$$"; fi
    exit "${KEYBUZZ_STATUS:-124}"
  fi
  wait "$!"
  exit
fi
