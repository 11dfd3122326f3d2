#!/usr/bin/env bash
# needs: lib.sh preflight.sh perl.sh json.sh http.sh kubectl.sh k3s.sh
#
# Purpose: report the cluster as this master's API and etcd member see it.
# Inputs: NAMESPACES (whose workloads to report).

# Wanted and ready pods of each Deployment or DaemonSet in the given namespaces.
# shellcheck disable=SC2016 # perl's own variables
WORKLOADS='
my ($kind, $wanted, $ready, @namespaces) = @ARGV;
my %namespaces = map { $_ => 1 } @namespaces;
my @groups;
for my $workload (@{ decode(join "", <STDIN>)->{items} // [] }) {
  my ($meta, $status) = ($workload->{metadata}, $workload->{status} // {});
  next unless $namespaces{$meta->{namespace}};
  my $number = $kind eq "deployment" ? $workload->{spec}{replicas} // 1 : $status->{$wanted} // 0;
  push @groups, "kind=$kind,space=$meta->{namespace},name=$meta->{name},wanted=$number,ready=" . ($status->{$ready} // 0);
}
print join(" ", @groups), "\n";
'

# workloads: prints both kinds on one line; fails when the API does not respond.
workloads() {
  local deployments daemonsets
  deployments=$(api_get /apis/apps/v1/deployments "$ADDRESS") || return 1
  daemonsets=$(api_get /apis/apps/v1/daemonsets "$ADDRESS") || return 1
  printf '%s %s' "$(read_json "$WORKLOADS" deployment '' readyReplicas "${NAMESPACES[@]}" <<<"$deployments")" \
    "$(read_json "$WORKLOADS" daemonset desiredNumberScheduled numberReady "${NAMESPACES[@]}" <<<"$daemonsets")"
}

report_api() {
  local groups state
  if state=$(why_no_api); then
    fact api "$state"
    return 0
  fi
  if ! api_get /version "$ADDRESS" >/dev/null && ! api_get /livez "$ADDRESS" >/dev/null; then
    fact api silent
    return 0
  fi
  fact api answers
  if api_ready "$ADDRESS"; then fact api.ready yes; else fact api.ready no; fi
  if groups=$(list_nodes "$ADDRESS"); then fact api.nodes "$groups"; fi
  if groups=$(workloads); then fact api.workloads "$groups"; fi
}

report_etcd() {
  local metrics status=0
  metrics=$(etcd_metrics) || status=$?
  if ((status != 0)); then
    if ((status == 3)); then fact etcd stopped; else fact etcd silent; fi
    return 0
  fi
  fact etcd answers
  fact_if_set etcd.has-leader "$(metric "$metrics" etcd_server_has_leader)"
  fact_if_set etcd.is-leader "$(metric "$metrics" etcd_server_is_leader)"
  fact_if_set etcd.is-learner "$(metric "$metrics" etcd_server_is_learner)"
  fact_if_set etcd.size "$(metric "$metrics" etcd_mvcc_db_total_size_in_bytes)"
  fact_if_set etcd.quota "$(metric "$metrics" etcd_server_quota_backend_bytes)"
}

# cert_days <file>...: days until the first of these certificates expires; nothing when there are none.
cert_days() {
  local file date end first=''
  for file; do
    if [[ ! -e $file ]]; then continue; fi
    date=$(openssl x509 -noout -enddate -in "$file" 2>/dev/null | cut -d = -f 2) || continue
    end=$(number "$(date -d "$date" +%s)") || return 0
    if [[ -z $first ]] || ((end < first)); then first=$end; fi
  done
  if [[ -n $first ]]; then printf '%s' "$(((first - EPOCHSECONDS) / 86400))"; fi
}

# snapshot_hours: age of this master's newest etcd snapshot, or `none`.
snapshot_hours() {
  local newest second
  newest=$(find "$K3S_DATA/server/db/snapshots" -maxdepth 1 -type f -size +0 -printf '%T@\n' 2>/dev/null | sort -n | tail -n 1 || true)
  if second=$(number "${newest%.*}"); then printf '%s' "$(((EPOCHSECONDS - second) / 3600))"; else printf none; fi
}

main() {
  fact distribution "$DISTRIBUTION"
  report_volumes "$K3S_DATA"
  report_api
  report_etcd
  if [[ $DISTRIBUTION == kubeadm ]]; then
    report_data_disks /var/lib/etcd /var/lib/kubelet
    fact_if_set cert.days "$(cert_days /etc/kubernetes/pki/{,etcd/}*.crt)"
  else
    report_data_disks "$K3S_DATA"
    fact_if_set cert.days "$(cert_days "$K3S_DATA"/server/tls/*.crt)"
    fact snapshot.hours "$(snapshot_hours)"
  fi
}

main "$@" </dev/null
