#!/usr/bin/env bash
# needs: lib.sh source.sh cluster.sh backup/transfer.sh
#
# Purpose: let the backup host read this PostgreSQL, and give it the software to run a copy. Nothing restarts.
# Secrets: BACKUP_PASSWORD TRANSFER_PASSWORD
# Changes: a role, two lines of pg_hba.conf, Patroni's slot, max_slot_wal_keep_size, and the packages restic and rsync.

FUNCTIONS="proname in ('pg_backup_start', 'pg_backup_stop', 'pg_start_backup', 'pg_stop_backup', 'pg_switch_wal', 'pg_create_restore_point')"

# The statements that the role still needs.
MISSING_GRANTS="select 'alter role $BACKUP_USER login replication bypassrls;' from pg_roles
    where rolname = '$BACKUP_USER' and not (rolcanlogin and rolreplication and rolbypassrls)
  union all select format('grant %I to $BACKUP_USER;', name) from unnest(array['pg_monitor', 'pg_read_all_data']) name
    where not pg_has_role('$BACKUP_USER', name, 'usage')
  union all select format('grant execute on function %s to $BACKUP_USER;', oid::regprocedure) from pg_proc
    where oid < 16384 and $FUNCTIONS and not has_function_privilege('$BACKUP_USER', oid, 'execute')
  union all select format('grant connect on database %I to $BACKUP_USER;', datname) from pg_database
    where datallowconn and not has_database_privilege('$BACKUP_USER', oid, 'connect')"

# sql <statement>: sets ROWS to the result, or fails the script.
sql() {
  ROWS=$(ask_admin <<<"$1") || fail "PostgreSQL on $HOST did not run a statement of its superuser." "See logs $HOST $SERVICE."
}

preflight() {
  if ! read_layout; then
    refuse "PostgreSQL is not running on $HOST, or its superuser can't log in." \
      "Start it, or add $SOURCE to backup.exclude in platform.yaml."
  fi
  if [[ $MAJOR != 1[4-7] ]]; then
    refuse "KeyBuzz backs up PostgreSQL 14 to 17, and $HOST has $MAJOR." "Add $SOURCE to backup.exclude in platform.yaml."
  fi
  sql "select current_setting('max_wal_senders')::int >= 3 and current_setting('max_replication_slots') <> '0'"
  if [[ $ROWS != t ]]; then
    refuse "PostgreSQL on $HOST allows too few replication connections." "Set max_wal_senders and max_replication_slots to 10, and restart it."
  fi
}

ensure_role() {
  local exists stored verifier
  sql "select count(*), max(rolpassword) from pg_authid where rolname = '$BACKUP_USER'"
  IFS='|' read -r exists stored <<<"$ROWS"
  verifier=$(scram_verifier "$stored" BACKUP_PASSWORD)
  if [[ -z $verifier ]] && sql "$MISSING_GRANTS" && [[ -z $ROWS ]]; then return 0; fi
  change role "$BACKUP_USER" "can read all data and stream WAL"
  if ! applying; then return 0; fi
  if [[ $exists == 0 ]]; then sql "create role $BACKUP_USER"; fi
  if [[ -n $verifier ]]; then sql "alter role $BACKUP_USER password '$verifier'"; fi
  sql "do \$\$ declare one text; begin for one in $MISSING_GRANTS loop execute one; end loop; end \$\$"
}

# find_slot_limit: sets LIMIT, unless there is one: a dead backup host would fill the disk. It is at most a quarter of that and half
# of what is free, and a power of two, so that it stays as planned.
find_slot_limit() {
  LIMIT=''
  sql 'show max_slot_wal_keep_size'
  if [[ $ROWS != -1 ]]; then return 0; fi
  LIMIT=$(df -Pm -- "$DATA/pg_wal/" | awk 'NR == 2 { size = 64; while (size * 8 <= $2 && size * 4 <= $4) size *= 2; print size "MB" }')
}

# ensure_patroni_settings <present settings>: Patroni keeps a permanent slot on all nodes, so it survives a failover.
ensure_patroni_settings() {
  local wanted name value before=$CHANGES
  wanted=$(run_python json_values.print_backup_settings "$BACKUP_USER" "$LIMIT" "$(backup_rules)" <<<"$1")
  while read -r name value; do change setting "patroni:$name" "$value"; done < <(settings_that_differ "$wanted" "$1")
  if ((CHANGES == before)) || ! applying; then return 0; fi
  if ! patch_settings "$wanted"; then fail "Patroni rejected the settings for backups." "See logs $HOST $SERVICE."; fi
}

ensure_slot_limit() {
  if [[ -z $LIMIT ]]; then return 0; fi
  change setting max_slot_wal_keep_size "$LIMIT"
  if applying; then sql "alter system set max_slot_wal_keep_size = '$LIMIT'; select pg_reload_conf()"; fi
}

has_rules() {
  sql "select count(*) > 0 from pg_hba_file_rules where user_name = '{$BACKUP_USER}' and address = '$BACKUP_ADDRESS'"
  [[ $ROWS == t ]]
}

ensure_rules_in_file() {
  local file rules
  if has_rules; then return 0; fi
  sql 'show hba_file'
  if ! file=$(service_file "$ROWS") || [[ $file != *hba* ]] || { is_cluster && [[ -n $(patroni_setting postgresql.pg_hba) ]]; }; then
    refuse "pg_hba.conf comes from Patroni's file or the container's image, which KeyBuzz doesn't edit." \
      "Put these rules first, and reload: $(backup_rules | paste -sd ';')"
  fi
  change file "$file" "with the rules for $BACKUP_USER first"
  backup_rules | sed 's/^/+/' | print_diff
  if ! applying; then return 0; fi
  rules=$(backup_rules && sed "/^host all,replication $BACKUP_USER /d" "$file")
  # In place, as a container may have mounted this very file.
  printf '%s\n' "$rules" >"$file"
  sql 'select pg_reload_conf()'
}

grant_on_node() {
  local reply
  reply=$(ask_patroni "$ADDRESS" GET /config) || fail "Can't read the settings of Patroni." "See logs $HOST $SERVICE."
  if ! has_primary; then refuse "PostgreSQL has no primary." "See status postgresql."; fi
  if is_primary "$ADDRESS"; then
    run_python rest_api.require_no_other_primary
    ensure_role
    ensure_patroni_settings "${reply#*$'\n'}"
  fi
  if [[ -z $(patroni_field "$ADDRESS" /config postgresql pg_hba) || -n $(patroni_setting postgresql.pg_hba) ]]; then
    ensure_rules_in_file
  elif applying && ! wait_for 60 has_rules; then
    fail "Patroni has not updated pg_hba.conf after 60 s." "See logs $HOST $SERVICE."
  fi
}

main() {
  local paths
  preflight
  find_slot_limit
  if is_cluster; then
    grant_on_node
  else
    ensure_role
    ensure_slot_limit
    ensure_rules_in_file
  fi
  ensure_file "$LAYOUT_FILE" 0644 root:root print_layout
  sql "select setting from pg_config where name in ('BINDIR', 'PKGLIBDIR', 'SHAREDIR') order by name"
  mapfile -t paths <<<"$ROWS"
  ensure_software "postgresql-$MAJOR" "${paths[0]}/postgres" "${paths[@]:1}"
}

main "$@" </dev/null
