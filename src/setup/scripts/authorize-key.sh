#!/bin/sh
# Purpose: make KEY the only key of KeyBuzz that logs in as this user, and only from the addresses in FROM.
# KeyBuzz owns every line of authorized_keys whose comment is "keybuzz", and changes no other line.
# If MODE is "check", the script changes nothing, and exits with 1 if the file needs a change.

OWN_LINE='^([^#].*[[:space:]])?(AAAA[A-Za-z0-9+/=]+)[[:space:]]+keybuzz[[:space:]]*$'
RETIRED='# KeyBuzz has replaced this key:'

# Prints the file as it should be. An older key of KeyBuzz becomes a comment.
print_wanted() {
  blob_pattern=$(printf %s "${KEY#* }" | sed 's/+/[+]/g')
  # The second expression drops the comment that the first has just made of the current key.
  others=$(sed -E -e "s%$OWN_LINE%$RETIRED \\2%" -e "\\%^$RETIRED ${blob_pattern}\$%d" "$1")
  if [ -n "$others" ]; then printf '%s\n' "$others"; fi
  # An operator who gave KeyBuzz a key of their own also decides that key's options.
  if printf '%s\n' "$others" | grep -av '^[[:space:]]*#' | grep -qF "$KEY"; then return; fi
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
  # A restored backup, or a worker that was forgotten, must not bring back a key that may have been stolen.
  if grep -qsxF "$RETIRED ${KEY#* }" "$file"; then
    echo "This key was replaced earlier. Copy the newer key here, or delete this key and run setup again." >&2
    exit 1
  fi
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
