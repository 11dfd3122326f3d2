#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh postgresql.sh patroni-file.sh
#
# Purpose: on the primary's host, drop an inactive replication slot.
# Inputs: SLOT (its name)
# Secrets: POSTGRES_PASSWORD
# Changes: the slot, and its entry in Patroni's dynamic settings.

# Patroni would create the slot again. It also drops the copies on the replicas.
remove_setting() {
  local entry
  entry=$(patroni_field "$ADDRESS" /config slots "$SLOT") || refuse "Patroni on this host is not responding." "See status postgresql."
  if [[ -z $entry ]]; then return 0; fi
  change setting "patroni:slots.$SLOT" removed
  if ! applying; then return 0; fi
  if ! patch_settings "{\"slots\": {\"$SLOT\": null}}"; then
    fail "Patroni rejected the settings: $PATCH_REPLY" "See status postgresql."
  fi
}

# ask_slot <column>: prints nothing without the slot.
ask_slot() { ask_own_sql postgres <<<"select $1 from pg_replication_slots where slot_name = '$SLOT'"; }

# It fails while Patroni is dropping the slot, too.
drop_slot() { ask_slot 'pg_drop_replication_slot(slot_name)' >/dev/null; }

main() {
  local active
  if [[ ! $SLOT =~ ^[a-z0-9_]+$ ]]; then refuse "$SLOT is not the name of a slot." "See slots in status postgresql."; fi
  if ! is_primary "$ADDRESS"; then refuse "$HOST is no longer the primary." "See status postgresql, then try again."; fi
  read_patroni_file || refuse "Can't read the configuration file of Patroni." "Drop the slot on the host."
  log_in_as "$SUPERUSER" POSTGRES_PASSWORD
  active=$(ask_slot active) || refuse "PostgreSQL on this host is not responding." "See status postgresql."
  if [[ $active == t ]]; then refuse "The slot $SLOT is in use again." "See slots in status postgresql."; fi
  # Backups need their slot again, and a new one holds no old WAL.
  if [[ $SLOT != "$BACKUP_USER" ]]; then remove_setting; fi
  if [[ -z $active ]]; then return 0; fi
  change slot "$SLOT" dropped
  if ! applying; then return 0; fi
  if ! wait_for 10 drop_slot; then fail "Could not drop the slot $SLOT." "See logs $HOST $SERVICE."; fi
  # Frees the WAL now. A checkpoint that outlasts the query still finishes.
  ask_own_sql postgres <<<checkpoint >/dev/null || true
}

main "$@" </dev/null
