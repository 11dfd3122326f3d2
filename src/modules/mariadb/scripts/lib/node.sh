# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: mariadb.sh failover.sh
#
# Purpose: the life cycle of a Galera node.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: those of failover.sh.

NODE_PORT=$MARIADB_PORT
FAILOVER_STOPS=true
# The others drop a node once it has been silent for evs.suspect_timeout.
TAKEOVER_SECONDS=60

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

# Its index in the cluster's view. Indexes change whenever a node joins, so failovers rotate. A node that may not be stopped
# refuses, and so leaves the choice to the others.
node_rank() {
  require_service "$MARIADB_PORT"
  RANK=$(galera_status "$ADDRESS" wsrep_local_index) || true
  if [[ -z $RANK ]]; then refuse "MariaDB on $HOST is not responding." "See status mariadb."; fi
}

node_serves() { has_status "$ADDRESS" wsrep_ready ON; }

node_can_leave() {
  local member
  CAVEAT="; its sessions end${CONTAINER:+, and it may need a full copy (SST)}"
  # In a plan, leave the other nodes to the checks, which name the cause.
  if ! applying; then return 0; fi
  for member in "${SERVERS[@]}"; do
    if [[ -z $(galera_status "${member#*=}" wsrep_local_index) ]]; then
      refuse "MariaDB on ${member%%=*} is not responding." "See status mariadb."
    fi
  done
}

# Every node accepts writes, so there is nothing to hand over.
node_leave() {
  local reply
  # Only root sees all transactions. Without root access this test is skipped.
  if reply=$(ask_root <<<"$LONG_TRANSACTIONS_SQL"); then refuse_long_transactions "$reply"; fi
}

node_before_stop() { prepare_stop; }

node_replaced() { others_took_over; }

node_rejoin() { bring_back; }
