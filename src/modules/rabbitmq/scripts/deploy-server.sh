#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh rabbitmq.sh cli.sh
#
# Purpose: make this host a node of the RabbitMQ cluster. SEED bootstraps the cluster if no other node runs.
# Secrets: ERLANG_COOKIE MONITOR_PASSWORD
# Changes: see the module's README.md. Starts what is stopped, never restarts what runs.

PLUGINS_FILE=/etc/rabbitmq/enabled_plugins
OURS='^# Written by keybuzz'
# Exists from the start of a join until each queue has a copy on this host.
JOINING=$RABBITMQ_HOME/joining
# Exists while a deploy starts a node without data.
EMPTY_START=/run/keybuzz-rabbitmq-may-start-empty
# Copying large queues takes longer than any other command.
GROW_SECONDS=600

rabbitmq_configuration() {
  cat <<END
# Written by keybuzz. What all nodes share (users, virtual host, policies) is in the cluster itself.
listeners.tcp.1 = $ADDRESS:$AMQP_PORT
management.tcp.ip = $ADDRESS
management.tcp.port = $API_PORT
cluster_name = $CLUSTER
# A node that does not see the majority stops serving until it does.
cluster_partition_handling = pause_minority
# Until then, its clients wait for their confirms: with the default of 60 s, for over a minute.
net_ticktime = 20
queue_leader_locator = balanced
disk_free_limit.absolute = 1GB
END
}

rabbitmq_environment() {
  printf '# Written by keybuzz.\nNODENAME=rabbit@%s\nMNESIA_BASE=%s\n' "$HOST" "$RABBITMQ_DATA"
}

enabled_plugins() { printf '%% Written by keybuzz.\n[rabbitmq_management].\n'; }

erlang_cookie() { printf '%s' "$ERLANG_COOKIE"; }

# data_condition: a line for the unit. A node that has lost its data would start as a cluster of its own.
data_condition() {
  local message="$RABBITMQ_DATA has no data, so RabbitMQ does not start. Run deploy rabbitmq."
  printf "ExecCondition=+/bin/sh -c 'ls -A -I lost+found %s | grep -q . || test -e %s || ! echo %s'" "$RABBITMQ_DATA" "$EMPTY_START" "$message"
}

# preflight_names: nodes find each other by name, so the names must resolve to private addresses.
preflight_names() {
  local node
  for node in "${SERVERS[@]}"; do
    if [[ $node == "$HOST="* ]] || getent ahostsv4 "${node%%=*}" | grep -q "^${node#*=} "; then continue; fi
    refuse "The name ${node%%=*} does not resolve to ${node#*=} on this host." \
      "Correct it in the platform's DNS or in /etc/hosts, then try again."
  done
}

preflight_cluster_name() {
  local present
  if ! grep -qs "$OURS" "$RABBITMQ_FILE"; then return 0; fi
  present=$(sed -n 's/^cluster_name = //p' "$RABBITMQ_FILE")
  if [[ -z $present || $present == "$CLUSTER" ]]; then return 0; fi
  refuse "This host belongs to the cluster $present, not $CLUSTER, and a cluster can't be renamed." \
    "Set rabbitmq.cluster to $present in platform.yaml."
}

# preflight_vhost: our virtual host is the one with the dead-letter queue. Each replica of a quorum queue has a file `config`
# that names it as '<virtual host>_<queue>', so this also works while the node is stopped.
preflight_vhost() {
  local present
  present=$(grep -rsahoE --include=config "'[a-z0-9_-]+_$DEAD_LETTERS'" "$RABBITMQ_DATA/rabbit@$HOST/quorum" |
    sed -E "s/^'(.+)_$DEAD_LETTERS'/\1/") || true
  if [[ -z $present ]] || grep -qxF -- "$VHOST" <<<"$present"; then return 0; fi
  present=${present%%$'\n'*}
  refuse "Applications use the virtual host $present, not $VHOST, and their queues would stay behind in it." \
    "Set rabbitmq.vhost to $present in platform.yaml."
}

# preflight_cluster: sets PARTNER to a running node whose cluster this host is to join; empty when there is nothing to
# join. FORMER_NODE is yes when the cluster still lists this host but its data is gone. UNFINISHED is yes when this node
# has joined, but the join stopped before each queue had a copy here. An unreachable node might know a cluster, so then
# a new node refuses.
preflight_cluster() {
  local node silent='' nodes
  PARTNER='' FORMER_NODE=no UNFINISHED=no
  RABBITMQ_STATE=$(read_file_state "$RABBITMQ_FILE" rabbitmq-server "$OURS")
  if [[ $RABBITMQ_STATE == foreign ]]; then
    refuse_run "$RABBITMQ_FILE is not from KeyBuzz." \
      "Adopt the module, instead of deploying it."
  fi
  IS_NEW=no
  if [[ -z $(ls -A -I lost+found "$RABBITMQ_DATA" 2>/dev/null) ]]; then IS_NEW=yes; fi
  for node in "${SERVERS[@]}"; do
    if [[ $node == "$HOST="* ]]; then continue; fi
    ask_api "${node#*=}" '/nodes?columns=name,running'
    case $API_STATE in
      answers)
        nodes=$(run_python cluster.print_nodes <<<"$BODY")
        if ! grep -qxF -- "$HOST" <<<"$nodes"; then
          PARTNER=${PARTNER:-${node%%=*}}
        elif [[ $IS_NEW == no ]]; then
          PARTNER=''
          if [[ -e $JOINING ]]; then UNFINISHED=yes; fi
          return 0
        else
          PARTNER=${PARTNER:-${node%%=*}} FORMER_NODE=yes
        fi
        ;;
      stopped) ;;
      wrong-password)
        refuse "Wrong password for the user $MONITOR on ${node%%=*}, or the user is missing there." \
          "Correct MONITOR_PASSWORD in rabbitmq.env on the worker's machine (mode 0600), then try again."
        ;;
      *) silent+=" ${node%%=*}" ;;
    esac
  done
  if [[ -n $silent && $IS_NEW == yes ]]; then
    refuse "These nodes are not responding, so it is unknown whether there is a cluster to join:$silent." \
      "Bring them back, then try again."
  fi
  if [[ -n $PARTNER ]]; then
    if [[ $IS_NEW == no ]]; then preflight_join; fi
  elif [[ $IS_NEW == yes && $HOST != "$SEED" ]]; then
    if applying; then
      refuse "There is no cluster to join yet, and the first node must be $SEED." "Deploy $SEED first."
    fi
    # In a preview: by the time of the deploy, the seed runs.
    PARTNER=$SEED
  else
    preflight_no_cluster
  fi
}

# preflight_no_cluster: no other node responds. A reinstalled seed must not start a second cluster beside one that is out of service.
preflight_no_cluster() {
  local fix='Type repair rabbitmq to start the nodes with data.'
  local -a down
  read -ra down <<<"$(unreachable_nodes)"
  if ((${#down[@]} < ${#SERVERS[@]})); then
    if [[ $IS_NEW == yes ]]; then refuse "This host has no data, and the cluster that it must join has paused." "$fix"; fi
  elif [[ $HOST != "$SEED" && $RABBITMQ_STATE == ours ]]; then
    # The seed can't see the data of stopped nodes, so they stop the plan.
    refuse "RabbitMQ is stopped on every node, and this one has data." "$fix"
  fi
}

# preflight_join: joining deletes the data of this node, so refuse unless it comes from an unfinished join.
preflight_join() {
  if [[ -e $JOINING ]]; then return 0; fi
  refuse "$RABBITMQ_DATA contains data, but this host is not in the cluster of $PARTNER: joining would delete it." \
    "Stop $RABBITMQ_UNIT and move the directory aside, then try again."
}

# preflight_cookie: a node that restarted with another cookie could not rejoin the others.
preflight_cookie() {
  if [[ ! -s $RABBITMQ_COOKIE || $(<"$RABBITMQ_COOKIE") == "$ERLANG_COOKIE" ]]; then return 0; fi
  if ! unit_is "$RABBITMQ_UNIT" active; then return 0; fi
  refuse "RabbitMQ is running, and $RABBITMQ_COOKIE differs from ERLANG_COOKIE in rabbitmq.env." \
    "Correct ERLANG_COOKIE. To change it, stop all nodes, write it to that file on each, then type repair rabbitmq."
}

preflight() {
  local port
  require_host "$ADDRESS"
  require_plain ERLANG_COOKIE MONITOR_PASSWORD
  require_unit "$RABBITMQ_UNIT"
  for port in "$AMQP_PORT" "$API_PORT" "$CLUSTER_PORT"; do require_port "$port" "$RABBITMQ_UNIT"; done
  require_space "$RABBITMQ_DATA" 1536
  require_mount "$RABBITMQ_DATA"
  preflight_names
  preflight_cluster_name
  preflight_vhost
  preflight_cluster
  preflight_cookie
}

ensure_node_files() {
  ensure_file "$RABBITMQ_COOKIE" 0400 rabbitmq:rabbitmq erlang_cookie
  ensure_file "$ENVIRONMENT_FILE" 0644 root:root rabbitmq_environment
  ensure_file "$PLUGINS_FILE" 0644 root:root enabled_plugins
  ensure_file "$RABBITMQ_FILE" 0640 root:rabbitmq rabbitmq_configuration
}

deploy_node() {
  ensure_package rabbitmq-server "$RABBITMQ_UNIT"
  ensure_dir "$RABBITMQ_HOME" 0755 root:root
  ensure_dir "$RABBITMQ_DATA" 0750 rabbitmq:rabbitmq
  ensure_drop_in "$RABBITMQ_UNIT" "$(data_condition)"
  with_later_restart "$RABBITMQ_UNIT" ensure_node_files
  ensure_mount_dependency "$RABBITMQ_UNIT" "$RABBITMQ_DATA"
  # Lets the next deploy finish a join that is cut off: the node has no data of its own to lose then.
  if [[ -n $PARTNER ]] && applying; then touch "$JOINING"; fi
  if [[ $FORMER_NODE == yes ]]; then forget_former_node; fi
  if [[ $IS_NEW == yes ]] && applying; then
    SCRATCH+=("$EMPTY_START")
    : >"$EMPTY_START"
  fi
  ensure_service "$RABBITMQ_UNIT"
}

join_cluster() {
  change node "rabbit@$HOST" "joins the cluster $CLUSTER"
  if ! applying; then return 0; fi
  run_cli rabbitmqctl stop_app
  run_cli rabbitmqctl join_cluster "rabbit@$PARTNER"
  complete_join
}

# finish_join: this node has joined, but not every queue has a copy here.
finish_join() {
  change node "rabbit@$HOST" "finishes joining the cluster $CLUSTER"
  if applying; then complete_join; fi
}

# complete_join: starts the node and copies the existing queues to it; changes nothing when that is done.
complete_join() {
  run_cli rabbitmqctl start_app
  CLI_SECONDS=$GROW_SECONDS run_cli rabbitmq-queues grow "rabbit@$HOST" all
  rm -f -- "$JOINING"
}

# forget_former_node: the cluster still lists the node that lost its data, and its name must be free for the new one.
forget_former_node() {
  change node "rabbit@$HOST" "leaves the cluster first, as its old data is gone"
  if applying; then run_cli rabbitmqctl -n "rabbit@$PARTNER" forget_cluster_node "rabbit@$HOST"; fi
}

# is_in_service: every reachable node sees this node running, and it accepts clients.
is_in_service() {
  local address running
  for address in "${SERVER_ADDRESSES[@]}"; do
    ask_api "$address" '/nodes?columns=name,running'
    if [[ $API_STATE != answers ]]; then continue; fi
    running=$(run_python cluster.print_running <<<"$BODY") || return 1
    grep -qxF -- "$HOST" <<<"$running" || return 1
  done
  listens "$AMQP_PORT"
}

main() {
  preflight
  progress 1/2 "setting up RabbitMQ"
  deploy_node
  if [[ -n $PARTNER ]]; then
    join_cluster
  elif [[ $UNFINISHED == yes ]]; then
    finish_join
  fi
  if applying && ! wait_for 120 is_in_service; then
    fail "This node is not in service after 120 s, or the others do not see it." \
      "See journalctl -u $RABBITMQ_UNIT and /var/log/rabbitmq on the host."
  fi
  progress 2/2 "done"
}

main "$@" </dev/null
