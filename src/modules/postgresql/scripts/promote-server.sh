#!/usr/bin/env bash
# needs: lib.sh postgresql.sh promotion.py
#
# Purpose: make sure that the primary's host is lost, and promote this host's node if the worker has chosen it.
# Inputs: LOST (the name of the lost node), and those of choosePromotion in choices.ts.
# Secrets: PATRONI_PASSWORD
# Changes: asks Patroni to fail over to this host's node, which becomes the primary.

main() {
  PYTHON_INPUTS+=(lost "$LOST" chosen "$CHOSEN" rivals "${RIVALS[*]}" promotion "$PROMOTION" explanation "$EXPLANATION")
  run_python promotion.promote "${SERVERS[@]}"
}

main "$@" </dev/null
