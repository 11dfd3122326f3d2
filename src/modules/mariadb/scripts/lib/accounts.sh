# shellcheck shell=bash
# Purpose: manage the cluster's users as root, over one node's socket; Galera replicates them.
# Changes: the users given to ensure_mariadb_account.

# root_answers: MariaDB accepts root over its socket. Fails when applying; in a preview, MariaDB may not be installed yet.
root_answers() {
  local error
  if error=$(PRINT_ERROR=true ask_root <<<"select 1"); then return 0; fi
  if [[ $error == 'ERROR 1'* ]]; then refuse "MariaDB on this host refuses root: $error." "See status mariadb."; fi
  if applying; then
    fail "Root can't log in to MariaDB on this host." "See status mariadb, and journalctl -u mariadb on the host."
  fi
  return 1
}

# as_root <statement>: sets ROWS to the result, or fails.
as_root() {
  local status=0
  ROWS=$(PRINT_ERROR=true ask_root <<<"$1") || status=$?
  if ((status != 0)); then
    # Only the number: the text may quote a password's hash.
    ROWS=${ROWS##*$'\n'} ROWS=${ROWS%%:*}
    fail "A statement failed (${ROWS:-$(mariadb_problem "$status")}): ${1%%\'\**}" "See journalctl -u mariadb on the host."
  fi
}

# mariadb_hash <name of the password variable>: the mysql_native_password hash, SHA-1 twice.
mariadb_hash() {
  local once bytes
  once=$(printf '%s' "${!1}" | sha1sum | cut -c 1-40)
  bytes=$(fold -w 2 <<<"$once" | sed 's/^/\\x/' | tr -d '\n')
  once=$(printf '%b' "$bytes" | sha1sum | cut -c 1-40)
  printf '*%s' "${once^^}"
}

# ensure_mariadb_account <user> <host or network> <name of the password variable> [<database that it owns>]
ensure_mariadb_account() {
  local user=$1 from=$2 database=${4:-} hash reason=
  hash=$(mariadb_hash "$3")
  as_root "select coalesce(max(authentication_string = '$hash'), -1) from mysql.user where user = '$user' and host = '$from'"
  case $ROWS in
    -1) reason=created ;;
    1) ;;
    *) reason="with the password of the credentials file" ;;
  esac
  if [[ -n $reason ]]; then
    change account "$user" "$reason"
    if applying; then
      as_root "create user if not exists '$user'@'$from' identified by password '$hash'"
      as_root "alter user '$user'@'$from' identified by password '$hash'"
      if [[ -n $database ]]; then grant_database "$user" "$from" "$database"; fi
    fi
    return 0
  fi
  if [[ -n $database ]]; then ensure_privileges "$user" "$from" "$database"; fi
}

# grant_pattern <database>: in a grant, `_` stands for any character.
grant_pattern() { printf '%s' "${1//_/\\_}"; }

# grant_database <user> <host or network> <database>
grant_database() { as_root "grant all privileges on \`$(grant_pattern "$3")\`.* to '$1'@'$2'"; }

# ensure_privileges <user> <host or network> <database>
ensure_privileges() {
  as_root "select count(*) from information_schema.schema_privileges where table_schema = '$(grant_pattern "$3")'
    and grantee = concat('''', '$1', '''@''', '$2', '''') and privilege_type = 'DROP'"
  if [[ $ROWS != 0 ]]; then return 0; fi
  change account "$1" "all privileges on $3.*"
  if applying; then grant_database "$@"; fi
}
