# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# needs: system.sh preflight.sh services.sh postgresql.sh patroni-file.sh
#
# Purpose: find this host's PostgreSQL as a source of backups: a node of Patroni or a standalone server, whoever installed it.
# Inputs: SOURCE (its name), IS_CLUSTER (yes or no).

# For a restore while PostgreSQL is down.
LAYOUT_FILE=/var/lib/keybuzz/postgresql.layout

is_cluster() { [[ $IS_CLUSTER == yes ]]; }

# ask_admin: runs the SQL on stdin as the superuser. A standalone server trusts its own user, or has the password in its environment.
ask_admin() {
  if is_cluster; then
    ask_own_sql postgres
  else
    # shellcheck disable=SC2016 # for that shell
    showing_errors service_run 20 postgres sh -c \
      'cd / && PGPASSWORD=${POSTGRES_PASSWORD:-} exec psql -XAtqw -v ON_ERROR_STOP=1 postgres "${POSTGRES_USER:-postgres}"'
  fi
}

# Also sets POSTGRES_PROGRAM.
read_node_layout() {
  local pid path
  read_patroni_file || return 1
  { read -r ADMIN_PASSWORD && read -r POSTGRES_PROGRAM && read -r path; } < <(
    patroni_setting postgresql.{authentication.superuser.password,bin_dir} raft.data_dir
  ) || return 1
  SECRET_NAMES+=(ADMIN_PASSWORD)
  log_in_as "$SUPERUSER" ADMIN_PASSWORD
  pid=$(run_python system.find_listening_pid "$PATRONI_PORT")
  OWNER=$(stat -c %u:%g "/proc/$pid") POSTGRES_PROGRAM=${POSTGRES_PROGRAM:+$POSTGRES_PROGRAM/}postgres
  MAJOR=$(as_owner 10 "$POSTGRES_PROGRAM" --version | sed -E 's/^[^0-9]*([0-9]+).*/\1/')
  if [[ -n $path ]]; then RAFT_PATH=$(service_file "$path") || refuse_container_data; fi
}

read_standalone_layout() {
  find_service "$POSTGRES_PORT" || return 1
  IFS='|' read -r MAJOR DIRECTORY < <(ask_admin <<<"select current_setting('server_version_num')::int / 10000, current_setting('data_directory')")
}

refuse_container_data() {
  refuse "$SERVICE keeps data outside its volumes, where KeyBuzz can't restore it." "Move the data to a volume, then try again."
}

# read_layout: makes the running server the service. Sets MAJOR, DIRECTORY (its data as it sees it), DATA (the same on the host),
# OWNER (uid:gid) and RAFT_PATH. Fails if it doesn't respond.
read_layout() {
  RAFT_PATH='' OWNER=''
  if is_cluster; then read_node_layout; else read_standalone_layout; fi || return 1
  DATA=$(service_file "$DIRECTORY") || refuse_container_data
  OWNER=${OWNER:-$(stat -c %u:%g -- "$DATA")}
}

print_layout() { printf '%s|' "$SERVICE_IDENTITY" "$MAJOR" "$DIRECTORY" "$DATA" "$OWNER" "$RAFT_PATH"; }

# The service's identity takes the first three fields.
recall_layout() {
  IFS='|' read -r _ _ _ MAJOR DIRECTORY DATA OWNER RAFT_PATH _ <"$LAYOUT_FILE"
  use_service "$(cut -d '|' -f 1-3 "$LAYOUT_FILE")"
}

# find_layout: as it is now, or else as it was.
find_layout() {
  if read_layout; then return 0; fi
  if [[ ! -f $LAYOUT_FILE ]]; then
    refuse "PostgreSQL is not running on $HOST, and KeyBuzz has no record of it there." \
      "Deploy it or start its container, even without data, then try again."
  fi
  recall_layout
}

# as_owner <seconds> <program> [<argument>...]
as_owner() { (cd / && showing_errors service_run "$1" "$OWNER" "${@:2}"); }

# start_patroni: with RAFT, it only responds once most nodes run.
start_patroni() {
  tell_service start
  if ! wait_for 120 listens "$PATRONI_PORT"; then tell_service fail respond; fi
}
