#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh mariadb.sh services.sh failover.sh
#
# Purpose: on the node that the plan chose, stop MariaDB cleanly; recover-server.sh starts it again.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: MariaDB is stopped and its sessions end; a drop-in in /run marks the unit for recover-server.sh.
# Exit codes: 0 the others took over; 64 usage error, 69 refused, 1 failed.
# Safe to repeat: no; each run stops a node.

# Refuse while a transaction is older than this: it would be lost, and its client may not retry.
TRANSACTION_SECONDS=15

LONG_TRANSACTIONS_SQL="select count(*) from information_schema.innodb_trx where trx_started < now() - interval $TRANSACTION_SECONDS second"

# refuse_long_transactions <reply to LONG_TRANSACTIONS_SQL>
refuse_long_transactions() {
  local count
  count=$(number "$1") ||
    refuse "MariaDB on $HOST did not report its open transactions as a number." "Check its client and server: they may be compromised."
  if ((count > 0)); then
    refuse "Transactions older than $TRANSACTION_SECONDS s on $HOST: $count. Stopping MariaDB would abort them." \
      "Wait for them or kill them (see information_schema.innodb_trx), then try again."
  fi
}

main() {
  local start reply
  offer_node
  change member "$SERVICE" "stopped, then started again; its sessions end"
  # Only root sees all transactions. Without root access this test is skipped.
  if reply=$(ask_root <<<"$LONG_TRANSACTIONS_SQL"); then refuse_long_transactions "$reply"; fi
  if ! applying; then return 0; fi
  keep_stopped
  prepare_stop
  read -r start _ </proc/uptime
  service_stop
  await_others "$start" leave
}

main "$@" </dev/null
