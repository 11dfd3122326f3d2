# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# needs: http.sh cluster.py
#
# Purpose: talk to RabbitMQ's management API.

AMQP_PORT=5672
API_PORT=15672
CLUSTER_PORT=25672
RABBITMQ_UNIT=rabbitmq-server.service
RABBITMQ_HOME=/opt/keybuzz/rabbitmq
RABBITMQ_DATA=$RABBITMQ_HOME/data
RABBITMQ_FILE=/etc/rabbitmq/rabbitmq.conf
ENVIRONMENT_FILE=/etc/rabbitmq/rabbitmq-env.conf
RABBITMQ_COOKIE=/var/lib/rabbitmq/.erlang.cookie
FRAGMENT=50-rabbitmq.cfg
BACKEND=be_rabbitmq
DEAD_LETTERS=keybuzz.dead-letters
# The applications' user, and the monitoring user with read-only access. An adopted cluster has one user for both.
APP=${ADOPTED_USER:-keybuzz}
MONITOR=${ADOPTED_USER:-keybuzz-monitor}
APP_VHOST=$VHOST
if [[ -n ${ADOPTED_USER:-} ]]; then APP_VHOST=${ADOPTED_VHOST:-/}; fi

# ask_api <address> <path>: sets API_STATE (answers, stopped, silent, wrong-password, refuses), CODE and BODY. A failed
# health check answers 503.
ask_api() {
  local reply='' status=0
  reply=$(http_ask "$1" "$API_PORT" GET "/api$2" "$MONITOR" MONITOR_PASSWORD </dev/null) || status=$?
  CODE=${reply%%$'\n'*} BODY=${reply#*$'\n'}
  case $status:$CODE in
    0:200 | 0:503) API_STATE=answers ;;
    0:401) API_STATE=wrong-password ;;
    0:*) API_STATE=refuses ;;
    3:*) API_STATE=stopped ;;
    *) API_STATE=silent ;;
  esac
}

QUEUES_PATH='/queues?disable_stats=true&columns=vhost,name,type,leader,members,online,node,exclusive,auto_delete'

# running_nodes <address>: the hosts whose nodes run, as seen by that node, one per line. Fails when it does not answer.
running_nodes() {
  ask_api "$1" '/nodes?columns=name,running'
  [[ $API_STATE == answers ]] && run_python cluster.print_running <<<"$BODY"
}

# node_healthy: this host's node is in service, and sees all of our nodes running.
node_healthy() {
  local running name
  ask_api "$ADDRESS" "/health/checks/port-listener/$AMQP_PORT"
  if [[ $API_STATE != answers || $CODE != 200 ]]; then return 1; fi
  running=$(running_nodes "$ADDRESS") || return 1
  for name in "${SERVERS[@]%%=*}"; do grep -qxF -- "$name" <<<"$running" || return 1; done
}

# classic_warning: prints what an approver must know when this node has classic queues; test writes can't show it.
classic_warning() {
  local hosts
  ask_api "$ADDRESS" "$QUEUES_PATH"
  if [[ $API_STATE != answers ]]; then return 0; fi
  hosts=$(run_python cluster.print_classic_hosts <<<"$BODY")
  if grep -qxF -- "$HOST" <<<"$hosts"; then printf '; its classic queues may stop and lose messages'; fi
}

# refuse_when_critical: refuses when a queue would lose its majority without this node.
refuse_when_critical() {
  ask_api "$ADDRESS" /health/checks/node-is-quorum-critical
  if [[ $API_STATE != answers ]]; then
    refuse "Could not check whether queues need the node of $HOST ($API_STATE)." "See nodes-agree in status rabbitmq."
  fi
  if [[ $CODE == 200 ]]; then return 0; fi
  show_reply "$BODY"
  refuse "Some queues would lose their majority without $HOST." "See queue-members in status rabbitmq."
}

# unreachable_nodes: prints their names on one line. A paused node closes all ports but the one that this tries.
unreachable_nodes() { run_python cluster.print_unreachable "$CLUSTER_PORT" "${SERVERS[@]}"; }
