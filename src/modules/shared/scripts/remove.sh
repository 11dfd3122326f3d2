#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh http.sh haproxy.sh
#
# Purpose: uninstall a program that KeyBuzz has deployed on this host, and take its module out of HAProxy.
# Inputs: FRAGMENT, and the fields of `Installation` in steps.ts. Those that don't apply are empty.
# Changes: UNITS are stopped and disabled, DATA is renamed, CONFIG, FILES and FRAGMENT are deleted. Packages stay.

# CONFIG goes last, so that a removal that was interrupted still finds the program to be ours.
uninstall() {
  local unit directory pattern file
  for unit in "${UNITS[@]}"; do stop_for_good "$unit"; done
  for directory in "${DATA[@]}"; do move_aside "$directory"; done
  for pattern in "${FILES[@]}"; do
    while read -r file; do remove_file "$file"; done < <(compgen -G "$pattern" | sort)
  done
  for unit in "${UNITS[@]}"; do remove_drop_ins "$unit"; done
  remove_file "$CONFIG"
  if ! applying; then return 0; fi
  systemctl reset-failed "${UNITS[@]/%.timer/.service}" 2>/dev/null || true
  systemctl daemon-reload
}

main() {
  local state
  state=$(read_file_state "$CONFIG" "$PACKAGE" "$MARK")
  if [[ -n $PORT && $state != ours ]] && { [[ $state == foreign ]] || listens "$PORT"; }; then
    refuse "KeyBuzz did not deploy $PROGRAM on this host." "Uninstall it by hand."
  fi
  if [[ -f $HAPROXY_FRAGMENTS/$FRAGMENT ]]; then haproxy_validate_without "$FRAGMENT"; fi
  if [[ $state == ours ]]; then uninstall; fi
  if [[ -n $FRAGMENT ]]; then haproxy_remove "$FRAGMENT"; fi
}

main "$@" </dev/null
