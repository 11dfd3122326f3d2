#!/usr/bin/env bash
# needs: lib.sh source.sh
#
# Purpose: stop this node, and move its data aside.
# Changes: moves the data to <data directory>.before-restore-<date>. The data directory is locked meanwhile, so that no reboot
#          starts MariaDB on half of its files; that of SEED until it has the restored data.

IS_DATA=('!' '(' -name lost+found -o -name grastate.dat -o -name '*.cnf' -o -name '*.pem' -o -name '*.key' -o -name '*.crt' ')')

# A cancelled restore may have moved the data already.
is_moved() { [[ -d $KEPT && -z $(find "$DIRECTORY" -mindepth 1 -maxdepth 1 "${IS_DATA[@]}") ]]; }

begin_move() {
  if ! is_moved; then
    KEPT=$DIRECTORY.before-restore-$(date -u +%Y%m%dT%H%M%SZ)
    mkdir -m "$MODE" -- "$KEPT"
    chown --reference="$DIRECTORY" -- "$KEPT"
    if [[ -f $DIRECTORY/grastate.dat ]]; then cp -a -- "$DIRECTORY/grastate.dat" "$KEPT"; fi
  fi
  chmod 00000 -- "$DIRECTORY"
  sync -f -- "$KEPT" "$DIRECTORY"
  save_phase moving
}

# A container's data directory is found by its grastate.dat.
finish_move() {
  write_grastate "$NO_UUID:-1" 0
  move_entries "$DIRECTORY" "$KEPT" "${IS_DATA[@]}"
  sync -f -- "$KEPT" "$DIRECTORY"
  save_phase empty
}

main() {
  if applying; then resume_node; else locate_node; fi
  change service "$SERVICE" stopped
  change directory "$DIRECTORY" "kept as ${DIRECTORY##*/}.before-restore-<date>"
  if ! applying; then return 0; fi
  halt_node
  if [[ $PHASE == fetched ]]; then begin_move; fi
  if [[ $PHASE == moving ]]; then finish_move; fi
  if [[ $HOST != "$SEED" ]]; then chmod -- "$MODE" "$DIRECTORY"; fi
  sync -- "$DIRECTORY"
  fact kept-data "$KEPT"
}

main "$@" </dev/null
