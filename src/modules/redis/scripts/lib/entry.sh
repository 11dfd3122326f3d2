# shellcheck shell=bash
# needs: redis.sh entry.py
#
# Purpose: the entry, port 6379 of a HAProxy: our backend, and whether a configuration follows a failover.

# login_rule: the health check's AUTH. Both HAProxy and Redis would interpret special characters, so such a password is
# sent in hexadecimal.
login_rule() {
  local hex
  if [[ $REDIS_PASSWORD =~ ^[A-Za-z0-9._~+/=-]+$ ]]; then
    printf '    tcp-check send AUTH\\ %s\\r\\n\n' "$REDIS_PASSWORD"
    return
  fi
  hex=$(printf '%s\r\n' '*2' "\$4" AUTH "\$${#REDIS_PASSWORD}" "$REDIS_PASSWORD" | od -An -v -tx1 | tr -d ' \n')
  printf '    tcp-check send-binary %s # AUTH\n' "$hex"
}

# redis_backend <name=address>...
# `role:master` alone is not enough: a returning old primary reports it for about 10 s, and after a switchover two do.
# The real primary is the one with a replica (min-replicas-to-write). Both fields are within the first 64 bytes of the
# answer; with min-recv a mismatch is final at once, where HAProxy would otherwise wait for more until the timeout.
# Without a filter, HAProxy 3.0 never closes a session that is still connecting when the server is marked down (decision 0062).
redis_backend() {
  local member
  printf '    option tcp-check\n    tcp-check connect\n'
  login_rule
  cat <<'END'
    tcp-check expect string +OK
    tcp-check send info\ replication\r\n
    tcp-check expect min-recv 64 rstring 'role:master\s+connected_slaves:[1-9]'
    tcp-check send QUIT\r\n
    tcp-check expect string +OK
    retries 0
    filter trace quiet
    default-server check inter 1s fastinter 250ms downinter 250ms fall 2 rise 1 on-marked-down shutdown-sessions
END
  for member; do printf '    server %s %s:%s\n' "${member%%=*}" "${member#*=}" "$REDIS_PORT"; done
}

# judge_entry <name=address of each member, joined by spaces> <file>...: prints follows, or the first defect (lacks-nodes,
# ignores-role, ignores-replicas, keeps-sessions), and the file with the backend.
judge_entry() { run_python entry.judge "$@"; }

# with_our_backend <file> <name=address>...: prints it with our servers and health check. Addresses, access rules, timeouts
# of sessions and other ports stay.
with_our_backend() { redis_backend "${@:2}" | run_python entry.repair "$1"; }

# find_entry <name=address>...: judges the running HAProxy. Sets ENTRY to the verdict, ENTRY_FILES to its configuration files
# and ENTRY_FILE to the one with the backend, with paths as HAProxy sees them. Fails when it can't tell.
# shellcheck disable=SC2034 # ENTRY is used by other scripts
find_entry() {
  local root word previous='' file
  find_process "$REDIS_PORT" || return 1
  root=/proc/$PROCESS_MAIN/root ENTRY_FILES=()
  while IFS= read -r -d '' word; do
    if [[ $previous == -f ]]; then
      for file in "$root$word" "$root$word"/*.cfg; do
        if [[ -f $file ]]; then ENTRY_FILES+=("${file#"$root"}"); fi
      done
    fi
    previous=$word
  done <"/proc/$PROCESS/cmdline"
  read -r ENTRY file < <(judge_entry "$*" "${ENTRY_FILES[@]/#/$root}") || return 1
  ENTRY_FILE=${file#"$root"}
}

# After find_entry: the file changed after HAProxy had loaded it, or the host has replaced the one that is mounted.
entry_is_stale() {
  local age changed
  if grep -qF "//deleted $ENTRY_FILE " "/proc/$PROCESS_MAIN/mountinfo"; then return 0; fi
  age=$(number "$(ps -o etimes:1= -p "$PROCESS")") || return 0
  changed=$(number "$(stat -L -c %Y "/proc/$PROCESS_MAIN/root$ENTRY_FILE")") || return 0
  ((changed > EPOCHSECONDS - age + 1))
}
