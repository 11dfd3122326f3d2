#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh program.sh
#
# Purpose: install the tools, settings and units of the backup host. start-jobs.sh starts the jobs.
# Inputs: those of program.sh, PACKAGES (what the drivers need: each is a name, or name=unit if that unit must not run).
# Secrets: BACKUP_PASSWORD TRANSFER_PASSWORD OFF_SITE_KEY OFF_SITE_USER? OFF_SITE_PASSWORD?
# Changes: see docs/backups.md.

preflight() {
  require_host "$ADDRESS"
  if ! grep -qx 'VERSION_CODENAME=trixie' /etc/os-release; then
    refuse "The backup host needs Debian 13, for its Barman and restic." "Install Debian 13 on $HOST, then try again."
  fi
  require_ports "$RECEIVER_UNIT" 8000
  require_mount "$VOLUME"
  if [[ $(read_file_state /etc/default/restic-rest-server restic-rest-server) == foreign ]]; then
    refuse "/etc/default/restic-rest-server was not written by KeyBuzz." "Move it away, then try again."
  fi
}

install_tools() {
  local entry packages=(barman dbus restic restic-rest-server)
  for entry in "${PACKAGES[@]}"; do
    if [[ $entry != *=* ]]; then
      packages+=("$entry")
    elif [[ -n $(missing_packages "${entry%=*}") ]]; then
      ensure_package "${entry%=*}" "${entry#*=}"
      if applying; then systemctl --quiet disable "${entry#*=}"; fi
    fi
  done
  ensure_packages "${packages[@]}"
}

deploy_directories() {
  ensure_dir "$VOLUME/sources" 0750 root:barman
  ensure_dir "$VOLUME/barman" 0700 barman:barman
  ensure_dir "$VOLUME/pushed" 0700 restic-rest-server:restic-rest-server
}

# A stream never ends by itself, so it is restarted when its unit has changed.
deploy_units() {
  local source
  # Barman needs this directory when a person runs it. In its sandbox, each series has a directory of its own at this path.
  local locks='ExecStartPre=+install -d -o barman -m 0700 /run/keybuzz-barman'
  with_restart keybuzz-stream ensure_unit stream@.service job_unit stream 'Stream the changes of %i' "$locks" Restart=always RestartSec=3 \
    '' '[Install]' WantedBy=multi-user.target
  ensure_unit upkeep@.service job_unit upkeep 'Look after the backups of %i' Type=oneshot TimeoutStartSec=1h
  ensure_unit upkeep@.timer timer_unit minutely
  deploy_jobs
  for source in "${STREAMED[@]}"; do
    if unit_is "keybuzz-stream@$source.service" active; then ensure_service "keybuzz-stream@$source.service" "$(read_pending keybuzz-stream)"; fi
  done
  clear_pending keybuzz-stream
}

receiver_settings() {
  printf '%s\n' '# Written by keybuzz.' "LISTEN=$ADDRESS:8000" "BACKUP_DIR=$VOLUME/pushed" \
    "ARGS=--append-only --private-repos --htpasswd-file $SETTINGS_DIRECTORY/htpasswd"
}

# deploy_source <name>: its passwords, and the repository for its software. That repository's first key stays on the volume, as an
# off-site copy may be older than the current password.
deploy_source() {
  local key=$VOLUME/sources/$1.key repository=$VOLUME/pushed/$1 password
  local restic=(runuser -u restic-rest-server -- restic --quiet --no-cache --repo "$repository")
  password=$(run_python passwords.print_transfer "$1")
  if [[ ! -f $repository/config || ! -f $key ]]; then ensure_quietly "$key" 0600 root:root printf %s "$password"; fi
  if [[ ! -f $repository/config ]]; then
    change repository "$repository" created
    # Ubuntu 22.04's restic knows no later version.
    if applying; then "${restic[@]}" init --repository-version 1 <<<"$password"; fi
  elif [[ -f $key ]] && ! holds "$key" "$password" && ! "${restic[@]}" --no-lock cat config <<<"$password" &>/dev/null; then
    change repository "$repository" "with a key for the new password"
    if applying; then RESTIC_PASSWORD=$(<"$key") "${restic[@]}" key add <<<"$password"; fi
  fi
  ensure_quietly "$SETTINGS_DIRECTORY/$1.transfer" 0600 root:root printf %s "$password"
  ensure_quietly "$SETTINGS_DIRECTORY/$1.pgpass" 0600 barman:barman run_python passwords.print_pgpass "$1"
}

ensure_receiver_files() {
  ensure_file /etc/default/restic-rest-server 0644 root:root receiver_settings
  ensure_quietly "$SETTINGS_DIRECTORY/htpasswd" 0640 root:restic-rest-server run_python passwords.print_htpasswd keybuzz "${SOURCES[@]}"
  ensure_drop_in "$RECEIVER_UNIT" "${HARDENING[@]}" "ReadWritePaths=$VOLUME/pushed" CapabilityBoundingSet= \
    'RestrictAddressFamilies=AF_INET AF_INET6' 'SystemCallFilter=~@privileged'
}

deploy_receiver() {
  with_restart "$RECEIVER_UNIT" ensure_receiver_files
  ensure_mount_dependency "$RECEIVER_UNIT" "$VOLUME"
  ensure_service "$RECEIVER_UNIT"
}

main() {
  local source
  preflight
  progress 1/3 "installing Barman and restic"
  install_tools
  progress 2/3 "writing the settings"
  deploy_program ''
  deploy_directories
  for source in "${SOURCES[@]}"; do
    if [[ $source != off-site ]]; then deploy_source "$source"; fi
  done
  deploy_units
  deploy_receiver
  progress 3/3 "done"
}

main "$@" </dev/null
