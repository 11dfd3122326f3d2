# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this file
# needs: preflight.sh
#
# Purpose: query MariaDB, and find which Galera nodes run and a stopped node's position.

MARIADB_PORT=3306
GALERA_PORT=4567
IST_PORT=4568
SST_PORT=4444
MARIADB_UNIT=mariadb.service
MARIADB_HOME=/opt/keybuzz/mariadb
MARIADB_DATA=$MARIADB_HOME/data
# Read after the package's own files, so it overrides them.
MARIADB_FILE=/etc/mysql/mariadb.conf.d/90-keybuzz.cnf
MARIADB_SOCKET=/run/mysqld/mysqld.sock
# The applications' user and database. Only an adopted cluster has their names among its credentials.
APP=${APP_USER:-$DATABASE}
APP_SCHEMA=${APP_DATABASE:-$DATABASE}
# Position that wsrep_recover found after a crash; a reboot deletes it.
POSITION_FILE=/run/keybuzz-mariadb.position
NO_UUID=00000000-0000-0000-0000-000000000000

# Reads the password from the first line of stdin. Older images only have the client's old name.
# shellcheck disable=SC2016 # for the client's shell
CLIENT_SHELL='IFS= read -r MYSQL_PWD; export MYSQL_PWD; exec "$(command -v mariadb || echo mysql)" "$@"'

# find_mariadb: makes this host's MariaDB the service, so that the client runs in its container if it has one.
find_mariadb() { find_service "$MARIADB_PORT" "$MARIADB_UNIT"; }

# ask_mariadb <address> <port> <database, or nothing> [<client's option>...]: SQL on stdin; prints a line for each row, with
# tab-separated columns. Status 2: no session; 3: SQL error, or the node refuses queries; 5: wrong password; 124: timeout;
# 127: no client installed. With PRINT_ERROR=true, a failure prints the error.
ask_mariadb() { ask_as "$APP" "$APP_PASSWORD" "$@"; }

# ask_as <user> <password> <argument of ask_mariadb>...: the server's certificate is self-signed, which clients from 11.4 on
# refuse through a proxy.
ask_as() {
  run_mariadb "$2" --no-defaults --protocol=tcp --connect-timeout=3 --loose-ssl-verify-server-cert=0 -u "$1" -h "$3" -P "$4" \
    ${5:+"$5"} "${@:6}"
}

# ask_root: SQL on stdin, as root over the socket. Ours needs no password; of any other, the client's defaults have the path.
ask_root() {
  local password=${ROOT_PASSWORD:-}
  if [[ -n $password ]]; then
    run_mariadb "$password" -u root
  else
    # TLS protects nothing on a socket, and its handshake costs more than most of our queries.
    run_mariadb '' --no-defaults --skip-ssl -u root -S "$MARIADB_SOCKET"
  fi
}

# run_mariadb <password> <client's option>...
run_mariadb() {
  local status=0 errors error='' number sql CONTAINER=${CLIENT_CONTAINER:-$CONTAINER}
  IFS= read -r -d '' sql || true
  errors=$(mktemp)
  # Without these options, the client runs `\! command` in a statement, and sends any file that the server asks for.
  service_run 8 sh -c "$CLIENT_SHELL" sh "${@:2}" --binary-mode --local-infile=0 -N -B \
    < <(printf '%s\n%s' "$1" "$sql") 2>"$errors" || status=$?
  if ((status != 0)); then
    # Clients from 11.4 on wrap an error that comes before the TLS handshake in one of their own.
    error=$(sed -nE 's/^ERROR 2002 .*verified: ?([0-9]+) - /ERROR \1: /; /^ERROR [0-9]/{s/ at line [0-9]+:/:/;p;q}' "$errors")
    if [[ ${PRINT_ERROR:-} == true ]]; then printf '%s\n' "$error"; fi
  fi
  number=${error#ERROR } number=${number%%[^0-9]*}
  rm -f -- "$errors"
  case $status:$number in
    0:* | 124:* | 127:*) return "$status" ;;
    *:1044 | *:1045 | *:1698) return 5 ;;
    *:2[0-9][0-9][0-9]) return 2 ;;
    *) return 3 ;;
  esac
}

# mariadb_state <status of ask_mariadb>: prints the state that checks know it by.
mariadb_state() {
  case $1 in
    0) printf answers ;;
    3) printf refuses ;;
    5) printf wrong-password ;;
    127) printf no-client ;;
    *) printf silent ;;
  esac
}

# mariadb_problem <status of ask_mariadb, not 0>: why a statement failed, for people.
mariadb_problem() {
  case $1 in
    3) printf 'rejected' ;;
    5) printf 'wrong password' ;;
    127) printf 'no client installed' ;;
    *) printf 'no response' ;;
  esac
}

# find_running: sets RUNNING to the addresses of the other nodes that run, and SILENT to the unreachable ones.
find_running() {
  local address
  RUNNING='' SILENT=''
  for address in "${SERVER_ADDRESSES[@]}"; do
    if [[ $address == "$ADDRESS" ]]; then continue; fi
    case $(port_state "$address" "$GALERA_PORT") in
      open) RUNNING+=" $address" ;;
      closed) ;;
      *) SILENT+=" $address" ;;
    esac
  done
}

# wsrep_status <output of `show global status`> <name>
wsrep_status() { awk -v name="$2" '$1 == name { print $2 }' <<<"$1"; }

# lists_node <value of wsrep_incoming_addresses> <address>: its items come with or without a port.
lists_node() { [[ ,$1, == *,"$2"[,:]* ]]; }

# mariadb_directory: the data directory on this host. A container's is found by its content, which also works when it is stopped.
mariadb_directory() {
  local directory='' path
  if [[ -n $CONTAINER ]]; then
    while [[ -z $directory ]] && read -r _ path; do
      directory=$(find -H "$path" -maxdepth 2 -name grastate.dat ! -path "$path/*.damaged-*" ! -path "$path/*.before-restore-*" \
        -printf %h -quit 2>/dev/null) || true
    done < <(container_mounts)
    directory=${directory:-/var/lib/docker}
  elif command -v my_print_defaults >/dev/null; then
    directory=$(my_print_defaults mysqld server mariadb mariadbd galera | sed -n 's/^--datadir=//p' | tail -n 1)
  fi
  directory=${directory:-/var/lib/mysql}
  printf '%s' "${directory%/}"
}

# list_databases <data directory>: prints the directories of its databases, without MariaDB's own. Needs no running server.
# MariaDB encodes punctuation, so `erp-next` is in `erp@002dnext`, and `lost+found` or `removed-<date>` is no database.
list_databases() {
  local name
  for name in "$1"/*/; do
    name=${name%/} name=${name##*/}
    if [[ $name =~ ^[[:alnum:]_@]+$ && ! $name =~ ^(mysql|performance_schema|sys)$ ]]; then printf '%s\n' "$name"; fi
  done
}

# require_same_database: under another name, applications would get an empty database, and lose their login at ProxySQL.
require_same_database() {
  local databases
  if [[ -d $MARIADB_DATA/$APP_SCHEMA ]] || ! grep -qs '^# Written by keybuzz' "$MARIADB_FILE"; then return 0; fi
  databases=$(list_databases "$MARIADB_DATA")
  if [[ -z $databases ]]; then return 0; fi
  refuse "MariaDB has its data in ${databases//$'\n'/, }, not in $APP_SCHEMA, and a database can't be renamed." \
    "Correct mariadb.database in platform.yaml."
}

# grastate <data directory> <name>: a value of the state that Galera saved there.
grastate() { sed -nE "s/^$2:[[:space:]]*//p" "$1/grastate.dat" 2>/dev/null || true; }

# has_cluster_data <data directory>: it has databases of a cluster, and no full copy is filling it. Without Galera's state
# file, only the applications' database counts, because a new host may have leftovers such as `test`.
has_cluster_data() {
  [[ ! -e $1/sst_in_progress && (-d $1/$APP_SCHEMA || (-f $1/grastate.dat && -n $(list_databases "$1"))) ]]
}

# read_position <data directory>: sets POSITION to `uuid:seqno` of a stopped node, `none` if it never was in a cluster, or `unknown`
# if only wsrep_recover can find it; and SAFE to 1 if Galera allows this node to bootstrap the cluster.
read_position() {
  local uuid seqno
  uuid=$(grastate "$1" uuid) seqno=$(grastate "$1" seqno) SAFE=$(grastate "$1" safe_to_bootstrap)
  # Galera also clears the ID during a change of the schema, so a crash can leave complete data without one.
  if [[ ${uuid:-$NO_UUID} == "$NO_UUID" ]] && ! has_cluster_data "$1"; then
    POSITION=none SAFE=0
  elif [[ ${seqno:--1} != -1 ]]; then
    POSITION=$uuid:$seqno
  elif [[ -f $POSITION_FILE && ! $1/ib_logfile0 -nt $POSITION_FILE ]]; then
    # A redo log newer than the file would mean that MariaDB has been started since.
    POSITION=$(cat -- "$POSITION_FILE")
  else
    POSITION=unknown
  fi
}

# is_restoring <data directory>: a restore has locked it, and has not filled it yet.
is_restoring() { [[ $(stat -Lc %a -- "$1" 2>/dev/null) == 0 ]]; }

# is_copying: this node sends or receives a full copy (SST). The process of its script is named bash.
is_copying() { process_runs -f '^([^ ]*sh )?[^ ]*/wsrep_sst_'; }

# is_repairable <data directory>: it is certain to be that of the service, which is a container or the package's unit.
is_repairable() {
  if [[ $RUNTIME == docker ]]; then
    [[ -f $1/grastate.dat ]]
  else
    [[ $SERVICE == "$MARIADB_UNIT" && -z $CONTAINER && ($1 == "$MARIADB_DATA" || -f $1/grastate.dat) ]]
  fi
}

# first_error: of a log on stdin, prints the first error of the last failed start; the later ones follow from it.
first_error() {
  awk '/Starting MariaDB/ { seen = 0 }
    /ready for connections/ { seen = 0; error = "" }
    !seen && sub(/.*\[ERROR\] /, "") { error = $0; seen = 1 }
    END { print error }'
}
