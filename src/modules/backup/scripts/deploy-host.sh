#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh units.sh python.sh passwords.py jobs.py
#
# Purpose: install the tools, settings and units of the backup host. start-jobs.sh starts the jobs.
# Inputs: SETTINGS (JSON, for store.py), SOURCES (names), CALENDARS (when each is backed up), TIME_ZONE.
# Secrets: BACKUP_PASSWORD TRANSFER_PASSWORD
# Changes: see docs/backups.md.

preflight() {
  require_host "$ADDRESS"
  if ! grep -qx 'VERSION_CODENAME=trixie' /etc/os-release; then
    refuse "The backup host needs Debian 13, for its Barman and restic." "Install Debian 13 on $HOST, then try again."
  fi
  require_port 8000 "$RECEIVER_UNIT"
  require_mount "$VOLUME"
  if [[ $(read_file_state /etc/default/restic-rest-server restic-rest-server '^# Written by keybuzz') == foreign ]]; then
    refuse "/etc/default/restic-rest-server was not written by KeyBuzz." "Move it away, then try again."
  fi
}

deploy_directories() {
  ensure_user keybuzz-copy /nonexistent
  ensure_dir "$VOLUME" 0755 root:root
  ensure_dir "$VOLUME/sources" 0750 root:barman
  ensure_dir "$VOLUME/barman" 0700 barman:barman
  ensure_dir "$VOLUME/copies" 0700 root:root
  ensure_dir "$VOLUME/pushed" 0700 restic-rest-server:restic-rest-server
}

# ensure_file without the diff, which would show a password or bury the rest of the plan.
ensure_quietly() { DIFF_LINES_MAX=0 ensure_file "$@"; }

deploy_program() {
  local file
  ensure_dir "$SETTINGS_DIRECTORY" 0755 root:root
  ensure_dir "$PROGRAM_DIRECTORY" 0755 root:root
  while read -r file; do
    ensure_quietly "$PROGRAM_DIRECTORY/$file" 0644 root:root printf %s "${PYTHON_FILES[$file]}"
  done < <(printf '%s\n' "${!PYTHON_FILES[@]}" | sort)
  ensure_file "$SETTINGS_DIRECTORY/settings.json" 0644 root:root printf %s "$SETTINGS"
}

ensure_unit() { ensure_file "/etc/systemd/system/keybuzz-$1" 0644 root:root "${@:2}"; }

deploy_units() {
  local index
  ensure_unit stream@.service job_unit stream 'Stream the changes of %i' Restart=always RestartSec=3 '' '[Install]' WantedBy=multi-user.target
  ensure_unit upkeep@.service job_unit upkeep 'Look after the backups of %i' Type=oneshot TimeoutStartSec=1h
  ensure_unit backup@.service recorded_unit backup 'Back up %i'
  ensure_unit restore-test@.service recorded_unit restore-test 'Test the restore of %i' '' '[Unit]' 'After=keybuzz-backup@%i.service'
  ensure_unit upkeep@.timer timer_unit minutely
  for index in "${!SOURCES[@]}"; do ensure_unit "backup@${SOURCES[index]}.timer" timer_unit "${CALENDARS[index]} $TIME_ZONE"; done
  # A day after the weekly backups, so that it replays a day's WAL.
  ensure_unit restore-test@.timer timer_unit "Sun 03:00 $TIME_ZONE"
}

receiver_settings() {
  printf '%s\n' '# Written by keybuzz.' "LISTEN=$ADDRESS:8000" "BACKUP_DIR=$VOLUME/pushed" \
    "ARGS=--append-only --private-repos --htpasswd-file $SETTINGS_DIRECTORY/htpasswd"
}

# deploy_source <name>: its passwords, and the repository for its software.
deploy_source() {
  local file=$SETTINGS_DIRECTORY/$1.transfer repository=$VOLUME/pushed/$1 password
  local restic=(runuser -u restic-rest-server -- restic --quiet --no-cache --repo "$repository")
  password=$(run_python passwords.print_transfer "$1")
  if [[ ! -f $repository/config ]]; then
    change repository "$repository" created
    # Ubuntu 22.04's restic knows no later version.
    if applying; then "${restic[@]}" init --repository-version 1 <<<"$password"; fi
  elif applying && [[ -f $file ]] && ! holds "$file" "$password"; then
    RESTIC_PASSWORD=$(<"$file") "${restic[@]}" key add <<<"$password"
  fi
  ensure_quietly "$file" 0600 root:root printf %s "$password"
  ensure_quietly "$SETTINGS_DIRECTORY/$1.pgpass" 0600 barman:barman run_python passwords.print_pgpass "$1"
}

deploy_receiver() {
  local action before=$CHANGES
  action=$(read_pending "$RECEIVER_UNIT")
  note_pending "$RECEIVER_UNIT" restart
  ensure_file /etc/default/restic-rest-server 0644 root:root receiver_settings
  ensure_quietly "$SETTINGS_DIRECTORY/htpasswd" 0640 root:restic-rest-server run_python passwords.print_htpasswd "${SOURCES[@]}"
  if ((CHANGES > before)); then action=restart; fi
  ensure_drop_in "$RECEIVER_UNIT"
  ensure_mount_dependency "$RECEIVER_UNIT" "$VOLUME"
  ensure_service "$RECEIVER_UNIT" "$action"
  clear_pending "$RECEIVER_UNIT"
}

main() {
  local source
  preflight
  progress 1/3 "installing Barman and restic"
  ensure_packages barman postgresql-client-17 restic restic-rest-server
  progress 2/3 "writing the settings"
  deploy_directories
  deploy_program
  for source in "${SOURCES[@]}"; do deploy_source "$source"; done
  deploy_units
  deploy_receiver
  progress 3/3 "done"
}

main "$@" </dev/null
