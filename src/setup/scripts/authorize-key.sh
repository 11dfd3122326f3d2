#!/bin/sh
# Purpose: let the public key in KEY log in as this user. A line that already has the key stays as it is.

main() {
  set -eu
  umask 077
  file=$HOME/.ssh/authorized_keys
  mkdir -p "$HOME/.ssh"
  if grep -sv '^[[:space:]]*#' "$file" | grep -qF "$KEY"; then return; fi
  if [ -s "$file" ] && [ -n "$(tail -c 1 "$file")" ]; then echo >>"$file"; fi
  echo "$KEY keybuzz" >>"$file"
}

main "$@" </dev/null
