#!/usr/bin/env bash
# needs: lib.sh preflight.sh units.sh python.sh commands.py
#
# Purpose: restore a backup into a scratch copy, and check it.
# Inputs: SOURCE, AT (seconds since 1970, or empty for the last write), PURPOSE (kept: for people; restore: for its hosts).

main() {
  require_volumes "$VOLUME"
  run_python commands.make_copy "$KEYBUZZ_MODE" "$SOURCE" "$PURPOSE" "$AT"
}

main "$@" </dev/null
