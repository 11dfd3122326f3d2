#!/bin/sh
# Purpose: make KEY the only key of KeyBuzz that logs in as this user, and only from the addresses in FROM.
# KeyBuzz owns every line of authorized_keys whose comment is "keybuzz", and changes no other line.
# If MODE is "check", the script changes nothing, and exits with 1 if the file needs a change.

OWN_LINE='^([^#].* )?AAAA[A-Za-z0-9+/=]+ keybuzz[[:space:]]*$'

# Prints the file as it should be.
print_wanted() {
  others=$(sed -E "\\%$OWN_LINE%d" "$1")
  if [ -n "$others" ]; then printf '%s\n' "$others"; fi
  # An operator who gave KeyBuzz a key of their own also decides that key's options.
  if printf '%s\n' "$others" | grep -v '^[[:space:]]*#' | grep -qF "$KEY"; then return; fi
  printf 'from="%s" %s keybuzz\n' "$FROM" "$KEY"
}

main() {
  set -eu
  umask 077
  # A wrong setting, or address translation on the way, must not lock out the machine that runs this script.
  client=${SSH_CONNECTION:-}
  client=${client%% *}
  case ,$FROM, in *,"$client",*) ;; *) FROM=$FROM${client:+,$client} ;; esac

  file=$HOME/.ssh/authorized_keys
  if [ "$MODE" = check ]; then
    wanted=$(print_wanted "$file")
    [ "$wanted" = "$(cat "$file")" ]
    return
  fi
  mkdir -p "$HOME/.ssh"
  file=$(readlink -f "$file")
  touch "$file"
  # The file is replaced in one step, because half a file would lock everybody out.
  cp -p "$file" "$file.keybuzz-new"
  print_wanted "$file" >"$file.keybuzz-new"
  sync "$file.keybuzz-new"
  mv "$file.keybuzz-new" "$file"
}

main "$@" </dev/null
