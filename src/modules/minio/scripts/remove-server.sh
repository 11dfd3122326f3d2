#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh minio.sh
#
# Purpose: uninstall MinIO from this host; its data is renamed, not deleted.
# Changes: MinIO stopped and disabled, its unit and environment file removed, the data directory renamed. Programs and user stay.
# Exit codes: 0 done, or nothing to remove; 64 usage error, 69 refused: not installed by KeyBuzz; 1 failed.
# Safe to repeat: yes.

main() {
  local is_ours=no
  if grep -qE '^# Written by keybuzz' "$MINIO_ENV" 2>/dev/null; then is_ours=yes; fi
  if [[ $is_ours == no && (-e $MINIO_ENV || -n $(listener_of "$API_PORT")) ]]; then
    refuse "MinIO on this host was not installed by KeyBuzz." "Uninstall it by hand."
  fi
  stop_for_good "$MINIO_UNIT"
  move_aside "$MINIO_DATA"
  if [[ $is_ours == no ]]; then return 0; fi
  remove_file "$MINIO_ENV"
  remove_file "$MINIO_UNIT_FILE"
  remove_drop_ins "$MINIO_UNIT"
  if applying; then systemctl daemon-reload; fi
}

main "$@" </dev/null
