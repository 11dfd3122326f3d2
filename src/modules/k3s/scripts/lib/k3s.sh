# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this file
# Purpose: K3s' paths and ports, and queries to its API and etcd.

K3S_UNIT=k3s.service
AGENT_UNIT=k3s-agent.service
K3S_HOME=/opt/keybuzz/k3s
K3S_DATA=$K3S_HOME/data
K3S_FILE=/etc/rancher/k3s/config.yaml
K3S_SERVER_TOKEN=/etc/rancher/k3s/keybuzz-server-token
K3S_AGENT_TOKEN=/etc/rancher/k3s/keybuzz-agent-token
# The kubelet's own credentials: enough to read its node.
NODE_CONFIG=$K3S_DATA/agent/kubelet.kubeconfig
API_PORT=6443
ETCD_METRICS_PORT=2381
KUBELET_HEALTH_PORT=10248

# why_no_api: prints stopped or no-client; fails when this host has an API to query.
why_no_api() {
  if [[ $DISTRIBUTION == none ]] || ! listens "$API_PORT"; then
    printf stopped
  elif ! command -v "${KUBECTL[0]}" >/dev/null; then
    printf no-client
  else
    return 1
  fi
}

# api_get <path> [<address of another master>]: prints the API's JSON; fails without a response.
api_get() { kube ${2:+--server "https://$2:$API_PORT"} get --raw "$1" 2>/dev/null; }

# api_ready <address>: /readyz returns 200, which includes a majority of etcd.
api_ready() { api_get /readyz "$1" >/dev/null; }

# Turns a NodeList on stdin into one line of `name=...,ready=...` groups, separated by spaces.
# shellcheck disable=SC2016 # perl's own variables
NODES_REPORT='
sub condition { my ($node, $type) = @_; my ($found) = grep { $_->{type} eq $type } @{ $node->{status}{conditions} // [] }; return $found // {} }
sub word { my ($text) = @_; $text = defined $text && $text ne "" ? $text : "none"; $text =~ s/[\s,=]+/_/g; return $text }
my @groups;
for my $node (@{ decode(join "", <STDIN>)->{items} // [] }) {
  my $labels = $node->{metadata}{labels} // {};
  my $ready = condition($node, "Ready");
  my @pressures = grep { (condition($node, $_)->{status} // "False") eq "True" } qw(MemoryPressure DiskPressure PIDPressure);
  push @groups, join ",", map { "$_->[0]=" . word($_->[1]) } (
    [name => $node->{metadata}{name}], [ready => $ready->{status}], [reason => $ready->{reason}], [since => $ready->{lastTransitionTime}],
    [master => exists $labels->{"node-role.kubernetes.io/control-plane"} ? "yes" : "no"],
    [closed => $node->{spec}{unschedulable} ? "yes" : "no"], [pressure => join("+", @pressures)],
    [voter => condition($node, "EtcdIsVoter")->{status}], [version => $node->{status}{nodeInfo}{kubeletVersion}]);
}
print join(" ", @groups), "\n";
'

# list_nodes <address>: the nodes as that master's API reports them, see NODES_REPORT; fails when it does not respond.
list_nodes() {
  local json
  json=$(api_get /api/v1/nodes "$1") || return 1
  read_json "$NODES_REPORT" <<<"$json"
}

# node_field <groups> <name of a node> <field>: prints its value; nothing for an unknown node.
node_field() { if [[ " $1" =~ \ name="$2",([^ ]*,)?"$3"=([^,\ ]*) ]]; then printf '%s\n' "${BASH_REMATCH[2]}"; fi; }

# port_status <address> <port>: 0 open, 3 connection refused, 4 no response.
port_status() {
  # shellcheck disable=SC2016 # perl's own variables
  perl -e 'use strict; use warnings; use Errno qw(ECONNREFUSED); use IO::Socket::INET;
    exit 0 if IO::Socket::INET->new(PeerAddr => $ARGV[0], PeerPort => $ARGV[1], Proto => "tcp", Timeout => 3);
    exit($! == ECONNREFUSED ? 3 : 4)' -- "$1" "$2"
}

# etcd_metrics: this member's metrics, in Prometheus' text format.
etcd_metrics() { http_ask 127.0.0.1 "$ETCD_METRICS_PORT" GET /metrics </dev/null; }

# metric <metrics> <name>: prints a whole number; nothing when the metric is missing.
metric() { awk -v name="$2" '$1 == name { printf "%.0f", $2; exit }' <<<"$1"; }

# read_config_state: whether K3s' configuration file is absent, ours or foreign.
read_config_state() {
  if [[ ! -e $K3S_FILE ]]; then printf absent; elif grep -q '^# Written by keybuzz' "$K3S_FILE"; then printf ours; else printf foreign; fi
}
