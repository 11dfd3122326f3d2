# shellcheck shell=bash
# Purpose: MinIO's preflight checks and files on a node.
# Changes: see minio_files.

DRIVES=$(number_input "$DRIVES_PER_NODE")

minio_environment() {
  cat <<END
# Written by keybuzz: module minio.
MINIO_ROOT_USER=$(s3_user)
MINIO_ROOT_PASSWORD=$ROOT_PASSWORD
MINIO_VOLUMES="$VOLUMES"
MINIO_OPTS="--address :$API_PORT --console-address :$CONSOLE_PORT"
MINIO_UPDATE=off
# A drive on the system's file system is used as well: the check disk warns of it.
MINIO_ROOTDRIVE_THRESHOLD_SIZE=1B
END
}

minio_unit() {
  cat <<END
# Written by keybuzz: module minio.
[Unit]
Description=MinIO
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
# It serves only once enough nodes run: nobody waits for that here.
Type=exec
User=minio
Group=minio
WorkingDirectory=$MINIO_HOME
EnvironmentFile=$MINIO_ENV
ExecStart=$MINIO_BIN server \$MINIO_OPTS \$MINIO_VOLUMES
Restart=always
RestartSec=1
LimitNOFILE=1048576
TasksMax=infinity
TimeoutStopSec=60
NoNewPrivileges=yes
ProtectSystem=full
PrivateTmp=yes

[Install]
WantedBy=multi-user.target
END
}

minio_nodes_text() { printf '%s\n' "$VOLUMES"; }

is_our_minio() { is_ours "$MINIO_ENV"; }

# minio_files_differ: the environment, the unit or the program needs an update.
minio_files_differ() {
  ! minio_environment | cmp -s -- - "$MINIO_ENV" || ! minio_unit | cmp -s -- - "$MINIO_UNIT_FILE" ||
    ! is_artifact "$MINIO_BIN" "$DOWNLOAD_SHA256"
}

# Resolvers cache for a while that a new name did not exist.
NAMES_SECONDS=120

# resolves <name>: sets RESOLVED to its addresses. A negative answer is flushed from the cache, so that the next call queries again.
resolves() {
  RESOLVED=$(dns_addresses "$1")
  if [[ -n $RESOLVED ]]; then return 0; fi
  resolvectl flush-caches 2>/dev/null || true
  return 1
}

# preflight_minio_names: MinIO finds all drives by their DNS names. A preview accepts missing names: the deploy may create them
# before this step.
preflight_minio_names() {
  local at
  for at in "${!SERVER_FQDNS[@]}"; do
    if ! applying && ! resolves "${SERVER_FQDNS[at]}"; then continue; fi
    wait_for "$NAMES_SECONDS" resolves "${SERVER_FQDNS[at]}" || true
    if [[ $RESOLVED != "${SERVER_ADDRESSES[at]}" ]]; then
      refuse "${SERVER_FQDNS[at]} resolves to ${RESOLVED:-nothing}, not to ${SERVER_ADDRESSES[at]}." \
        "Correct /etc/hosts on this host, or create the record ${SERVER_FQDNS[at]} A ${SERVER_ADDRESSES[at]} where the zone is hosted. Then try again."
    fi
  done
}

# preflight_minio_nodes: MinIO's data depends on the set and order of the drives.
preflight_minio_nodes() {
  local original
  original=$(cat -- "$NODES_FILE" 2>/dev/null || true)
  if [[ -z $original || $original == "$VOLUMES" ]]; then return 0; fi
  # The list ends with a node's last drive: `drive2`, or `drive{1...2}`.
  if [[ $original =~ ([0-9]+)\}?$ && ${BASH_REMATCH[1]} != "$DRIVES" ]]; then
    refuse "MinIO has data, so its drives per node can't be changed from ${BASH_REMATCH[1]} to $DRIVES." \
      "Correct minio.drivesPerNode in platform.yaml. To get other drives, see \"Other nodes\" in README.md of the module."
  fi
  refuse "MinIO has data, so its nodes and drives can't be changed from $original to $VOLUMES." \
    "Restore the hosts in servers.tsv and domain in platform.yaml. To move to other nodes, see \"Other nodes\" in README.md of the module."
}

minio_preflight() {
  local drive
  require_host "$ADDRESS"
  require_plain ROOT_PASSWORD
  if [[ -z $ADOPTED_USER ]]; then require_plain ROOT_USER; fi
  if ((${#ROOT_PASSWORD} < 8)); then refuse "ROOT_PASSWORD is too short: MinIO needs at least 8 characters." "Set a longer one in minio.env."; fi
  if [[ $(uname -m) != x86_64 ]]; then
    refuse "The host has a $(uname -m) CPU, but MinIO is installed for x86_64." "Use an x86_64 host."
  fi
  require_unit "$MINIO_UNIT"
  if [[ -e $MINIO_ENV ]] && ! is_our_minio; then
    refuse_run "MinIO on this host was not installed by KeyBuzz ($MINIO_ENV)." "Adopt the module, instead of deploying it."
  fi
  preflight_minio_nodes
  require_ports "$MINIO_UNIT" "$API_PORT" "$CONSOLE_PORT"
  for ((drive = 1; drive <= DRIVES; drive++)); do
    require_space "$MINIO_DATA/drive$drive" 1024
    require_mount "$MINIO_DATA/drive$drive"
  done
  preflight_minio_names
}

# minio_files: only writes files; a running MinIO uses them after its restart.
minio_files() {
  local drive
  if minio_files_differ && unit_is "$MINIO_UNIT" active; then note_pending "$MINIO_UNIT" restart; fi
  ensure_user minio "$MINIO_HOME"
  ensure_dir "$MINIO_HOME" 0755 root:root
  ensure_dir "$MINIO_HOME/bin" 0755 root:root
  ensure_dir "$MINIO_DATA" 0755 root:root
  for ((drive = 1; drive <= DRIVES; drive++)); do ensure_dir "$MINIO_DATA/drive$drive" 0750 minio:minio; done
  fetch_artifact minio "$MINIO_BIN"
  ensure_file "$NODES_FILE" 0644 root:root minio_nodes_text
  if [[ -e $MINIO_ENV && $'\n'$(<"$MINIO_ENV") != *$'\n'"MINIO_ROOT_USER=$(s3_user)"$'\n'* ]]; then
    change setting minio:root-user "renamed to ROOT_USER of minio.env; logins and access keys of the old one stop working"
  fi
  ensure_file "$MINIO_ENV" 0600 root:root minio_environment
  ensure_file "$MINIO_UNIT_FILE" 0644 root:root minio_unit
}
