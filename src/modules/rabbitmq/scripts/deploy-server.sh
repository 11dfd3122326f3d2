#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh rabbitmq.sh cli.sh life_cycle.py
#
# Purpose: make this host a node of the RabbitMQ cluster.
# Inputs: PARTNER, the host whose cluster the worker has chosen. A node without data joins that cluster. If that node is PARTNER
#         itself, it starts a new cluster. PARTNER is empty if too few nodes respond to choose a cluster.
# Secrets: ERLANG_COOKIE MONITOR_PASSWORD
# Changes: see the module's README.md. Starts what is stopped, never restarts what runs.

PLUGINS_FILE=/etc/rabbitmq/enabled_plugins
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
  if ! is_ours "$RABBITMQ_FILE"; then return 0; fi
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

# preflight_cluster: sets IS_NEW to yes if this host has no data, and MEMBERSHIP to one of these:
#   member      the node has nothing to join
#   stranger    the node has to join the partner's cluster
#   former      the cluster still lists this host, but its data is gone
#   unfinished  the node has joined, but the join stopped before each queue had a copy here
preflight_cluster() {
  if [[ $(read_file_state "$RABBITMQ_FILE" rabbitmq-server) == foreign ]]; then
    refuse_run "$RABBITMQ_FILE is not from KeyBuzz." \
      "Adopt the module, instead of deploying it."
  fi
  IS_NEW=no MEMBERSHIP=member
  if [[ -z $(ls -A -I lost+found "$RABBITMQ_DATA" 2>/dev/null) ]]; then IS_NEW=yes; fi
  if [[ -n $PARTNER && ($PARTNER != "$HOST" || ($IS_NEW == no && -e $JOINING)) ]]; then MEMBERSHIP=$(run_python life_cycle.ask_membership "$PARTNER"); fi
  case $MEMBERSHIP:$IS_NEW:$PARTNER in
    member:no:?*) if [[ -e $JOINING ]]; then MEMBERSHIP=unfinished; fi ;;
    member:yes:)
      refuse "This host has no data, and it can't join while other nodes are out of service." \
        "Bring them back. Type repair rabbitmq to start the stopped nodes that have data."
      ;;
    member:yes:"$HOST") run_python system.require_alone "$CLUSTER_PORT" "$ADDRESS" "${SERVER_ADDRESSES[@]}" ;;
    member:yes:*) MEMBERSHIP=former ;;
    stranger:no:*) preflight_join ;;
    :*)
      # During the preview of a new cluster, the partner doesn't run yet.
      if applying || [[ $IS_NEW == no ]]; then refuse "RabbitMQ on $PARTNER is not responding." "Resume the run to get a new plan."; fi
      MEMBERSHIP=stranger
      ;;
    *) ;;
  esac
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
  require_host "$ADDRESS"
  require_plain ERLANG_COOKIE MONITOR_PASSWORD
  require_unit "$RABBITMQ_UNIT"
  require_ports "$RABBITMQ_UNIT" "$AMQP_PORT" "$API_PORT" "$CLUSTER_PORT"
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
  # Each package update makes the user rabbitmq the owner of this file. If we wanted another owner, the next deploy
  # would change the file, and status would ask for a needless restart.
  ensure_file "$PLUGINS_FILE" 0644 rabbitmq:rabbitmq enabled_plugins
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
  if [[ $MEMBERSHIP == @(stranger|former) ]] && applying; then touch "$JOINING"; fi
  if [[ $MEMBERSHIP == former ]]; then forget_former_node; fi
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

main() {
  preflight
  progress 1/2 "setting up RabbitMQ"
  deploy_node
  if [[ $MEMBERSHIP == @(stranger|former) ]]; then
    join_cluster
  elif [[ $MEMBERSHIP == unfinished ]]; then
    finish_join
  fi
  if applying && ! wait_for 120 run_python life_cycle.has_joined; then
    fail "This node is not in service after 120 s, or the others do not see it." \
      "See journalctl -u $RABBITMQ_UNIT and /var/log/rabbitmq on the host."
  fi
  progress 2/2 "done"
}

main "$@" </dev/null
