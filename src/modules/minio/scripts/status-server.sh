#!/usr/bin/env bash
# needs: lib.sh preflight.sh services.sh perl.sh json.sh http.sh s3.sh minio.sh
#
# Purpose: report this node's health, its view of the cluster, and how this host resolves the DNS names.
# Arguments: <own name> <the entry's name> <names in DNS, comma-separated> <name=address of each node>...
# Secrets: ROOT_PASSWORD; optional: ROOT_USER
# Changes: nothing.
# Exit codes: 0 done, also when MinIO is down (see the fact `minio`); 64 usage error.
# Safe to repeat: yes.

report_health() {
  fact_of minio.live "$(minio_health "$SELF" live)"
  fact_of minio.write "$(minio_health "$SELF" cluster)"
  fact_of minio.read "$(minio_health "$SELF" cluster/read)"
  fact_of minio.maintenance "$(minio_health "$SELF" 'cluster?maintenance=true')"
}

# shellcheck disable=SC2016 # perl's own variables
INFO_REPORT='
fact("minio.deployment", $info->{deploymentID}) if $info->{deploymentID};
fact("minio.parity", $info->{backend}{standardSCParity}) if defined $info->{backend}{standardSCParity};
fact("minio.servers", join " ", map { my $server = $_; join ",", map { "$_=$server->{$_}" } qw(host state version ok all healing) } @servers);
'

# report_entry <the entry's name>: whether it accepts signed requests, and how it answers unsigned ones.
report_entry() {
  s3_ask "$1:$API_PORT" GET /
  fact entry "$WORD"
  if [[ $WORD == answers ]]; then fact_of entry.unsigned "$(s3_unsigned "$1:$API_PORT")"; fi
}

report_names() {
  local name
  for name; do fact "dns.$name" "$(getent ahostsv4 "$name" | awk '{ print $1 }' | sort -u | paste -s -d ,)"; done
}

# shellcheck disable=SC2016 # perl's own variables
DRIVE_PATHS='print +($_->{endpoint} // "") =~ s{\Ahttps?://[^/]+}{}r, "\n" for map { @{ $_->{drives} // [] } } @{ $info->{servers} // [] }'

# find_drives: sets DRIVES to the paths on this host of the drives in the last answer of ask_minio_info.
find_drives() {
  local path
  find_service "$API_PORT" "$MINIO_UNIT"
  while read -r path; do
    path=$(service_file "$path") || path=/var/lib/docker
    if [[ -e $path ]]; then DRIVES+=("$path"); fi
  done < <(read_minio_info "$DRIVE_PATHS" | grep '^/' | sort -u)
}

report_node() {
  report_health
  ask_minio_info "$SELF"
  fact minio "$WORD"
  if [[ $WORD != answers ]]; then return 0; fi
  read_minio_info "$INFO_REPORT"
  if [[ ! -e $NODES_FILE ]]; then find_drives; fi
}

# report_disk: usage of the fullest drive, and whether all drives are separate from the system's file system.
report_disk() {
  local drive own=yes
  if ((${#DRIVES[@]} == 0)); then
    # Only MinIO knows where the drives of another layout are.
    if [[ ! -d $MINIO_DATA && -n $(adopted_service "$API_PORT") ]]; then return 0; fi
    DRIVES=("$MINIO_DATA"/drive*)
  fi
  for drive in "${DRIVES[@]}"; do
    if [[ $(stat -L -c %d -- "$(nearest "$drive")") == "$(stat -c %d /)" ]]; then own=no; fi
  done
  report_data_disks "${DRIVES[@]}"
  fact disk.own "$own"
}

main() {
  need_args 5 "$@"
  use_secrets ROOT_PASSWORD
  use_optional_secrets ROOT_USER
  local names
  know_members "$1" "${@:4}"
  IFS=, read -ra names <<<"$3"
  DRIVES=()
  report_names "${names[@]}" "$2"
  report_entry "$2"
  if listens "$API_PORT"; then report_node; else fact minio stopped; fi
  report_disk
}

main "$@" </dev/null
