#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh http.sh kubectl.sh k3s.sh server_status.py
#
# Purpose: report the cluster as this master's API and etcd member see it.
# Inputs: NAMESPACES (whose workloads to report).

# report_cluster: the nodes and workloads, as far as the API returns them.
report_cluster() {
  local nodes deployments daemonsets=''
  nodes=$(api_get /api/v1/nodes "$ADDRESS") || nodes=''
  if deployments=$(api_get /apis/apps/v1/deployments "$ADDRESS"); then
    daemonsets=$(api_get /apis/apps/v1/daemonsets "$ADDRESS") || daemonsets=''
  fi
  printf '%s\x1e%s\x1e%s' "$nodes" "$deployments" "$daemonsets" | run_python server_status.report "${NAMESPACES[@]}" || true
}

report_api() {
  local state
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
  report_cluster
}

report_etcd() {
  local metrics status=0
  metrics=$(http_ask 127.0.0.1 "$ETCD_METRICS_PORT" GET /metrics </dev/null) || status=$?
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
  if [[ $(http_ask 127.0.0.1 "$ETCD_METRICS_PORT" GET /health </dev/null) == *NOSPACE* ]]; then fact etcd.out-of-space yes; fi
}

# print_certificate <file>: a certificate, or the client's certificate that is embedded in a kubeconfig.
print_certificate() {
  if [[ $1 == *.conf ]]; then awk '$1 == "client-certificate-data:" { print $2; exit }' "$1" | base64 -d; else cat "$1"; fi
}

# cert_days <file>...: days until the first of these certificates expires, negative once it has; nothing when there are none.
cert_days() {
  local file date end first=''
  for file; do
    if [[ ! -e $file ]]; then continue; fi
    date=$(print_certificate "$file" | openssl x509 -noout -enddate 2>/dev/null | cut -d = -f 2) || continue
    end=$(number "$(date -d "$date" +%s)") || return 0
    if [[ -z $first ]] || ((end < first)); then first=$end; fi
  done
  if [[ -n $first ]]; then printf '%s' "$(((first - EPOCHSECONDS) / 86400 - (first < EPOCHSECONDS)))"; fi
}

# snapshot_hours <data directory>: age of this master's newest etcd snapshot, or `none`.
snapshot_hours() {
  local directory newest second
  directory=$(read_k3s_path etcd-snapshot-dir)
  newest=$(find "${directory:-$1/server/db/snapshots}" -maxdepth 1 -type f -size +0 -printf '%T@\n' 2>/dev/null | sort -n | tail -n 1 || true)
  if second=$(number "${newest%.*}"); then printf '%s' "$(((EPOCHSECONDS - second) / 3600))"; else printf none; fi
}

main() {
  local data
  fact distribution "$DISTRIBUTION"
  fact config "$(read_config_state)"
  report_api
  report_later_restart "$K3S_UNIT"
  report_etcd
  if [[ $DISTRIBUTION == kubeadm ]]; then
    report_data_disks /var/lib/etcd /var/lib/kubelet
    fact_if_set cert.days "$(cert_days /etc/kubernetes/pki/{,etcd/}*.crt /etc/kubernetes/{admin,controller-manager,scheduler}.conf)"
  else
    data=$(find_k3s_data)
    report_data_disks "$data"
    fact_if_set cert.days "$(cert_days "$data"/server/tls/{,etcd/}*.crt)"
    if [[ -d $data/server/db ]]; then fact has-data yes; fi
    fact snapshot.hours "$(snapshot_hours "$data")"
    # K3s reaches SQLite and external databases through kine.
    if [[ -S $data/server/kine.sock && ! -d $data/server/db/etcd/member ]]; then fact datastore other; fi
  fi
}

main "$@" </dev/null
