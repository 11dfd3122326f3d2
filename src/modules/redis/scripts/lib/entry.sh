# shellcheck shell=bash
# needs: redis.sh entry.py
#
# Purpose: print the backend with which HAProxy routes port 6379 to the primary.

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

# with_our_backend <file> <name=address>...: prints it with our servers and health check. Addresses, access rules, timeouts
# of sessions and other ports stay.
with_our_backend() { redis_backend "${@:2}" | run_python entry.repair "$1"; }
