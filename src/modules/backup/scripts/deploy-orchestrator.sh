#!/usr/bin/env bash
# needs: lib.sh preflight.sh program.sh
#
# Purpose: let the orchestrator push KeyBuzz's own state to the backup host. start-jobs.sh starts the jobs.
# Inputs: those of program.sh, BACKUP_ADDRESS.
# Secrets: RECOVERY_KEY TRANSFER_PASSWORD OFF_SITE_KEY OFF_SITE_USER? OFF_SITE_PASSWORD?

preflight() {
  local file
  require_host "$ADDRESS"
  for file in /usr/bin/keybuzz /etc/keybuzz/keybuzz.env /etc/keybuzz/worker.env; do
    if [[ ! -f $file ]]; then
      refuse "KeyBuzz can't back itself up: $HOST has no $file." \
        "Install it as in docs/first-day.md, or add keybuzz to backup.exclude in platform.yaml."
    fi
  done
}

main() {
  preflight
  ensure_packages restic
  deploy_program "$BACKUP_ADDRESS"
  deploy_jobs EnvironmentFile=/etc/keybuzz/keybuzz.env EnvironmentFile=/etc/keybuzz/worker.env
}

main "$@" </dev/null
