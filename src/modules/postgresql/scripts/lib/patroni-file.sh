# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this file
# needs: node.py inside_patroni.py
#
# Purpose: read the configuration of the Patroni that runs on this host, whoever has installed it.

# patroni_setting <path, such as raft.data_dir>...: prints each setting on a line. A missing or false setting is empty.
patroni_setting() { run_python node.print_settings "$@" | sed 1d; }

# read_patroni_file: makes Patroni the service, and sets the variables below from its file. Fails if Patroni is not running,
# or if the file can't be read.
read_patroni_file() {
  local values port
  find_service "$PATRONI_PORT" "$PATRONI_UNIT"
  mapfile -t values < <(run_python node.print_settings postgresql.{data_dir,authentication.superuser.username} \
    restapi.authentication.{username,password} raft.self_addr)
  if ((${#values[@]} != 6)); then return 1; fi
  RUNNING_STORE=${values[0]} DIRECTORY=${values[1]} SUPERUSER=${values[2]:-$SUPERUSER}
  PATRONI_USER=${values[3]} PATRONI_PASSWORD=${values[4]}
  SECRET_NAMES+=(PATRONI_PASSWORD)
  if port=$(number "${values[5]##*:}"); then RAFT_PORT=$port; fi
}
