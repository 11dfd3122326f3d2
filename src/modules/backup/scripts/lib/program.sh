# shellcheck shell=bash
# needs: lib.sh system.sh units.sh python.sh passwords.py jobs.py
#
# Purpose: install the jobs that take and test backups, with their settings and timers.
# Inputs: SETTINGS (JSON, for store.py), SOURCES (names), CALENDARS (when each is backed up), TIME_ZONE, OFF_SITE (a repository
#         of restic, or empty).

# ensure_file without the diff, which would show a password or bury the rest of the plan.
ensure_quietly() { DIFF_LINES_MAX=0 ensure_file "$@"; }

ensure_unit() { ensure_file "/etc/systemd/system/keybuzz-$1" 0644 root:root "${@:2}"; }

# deploy_program <address of the backup host>: empty there, as it must not open KeyBuzz's own backups.
deploy_program() {
  local file
  ensure_user keybuzz-copy /nonexistent
  ensure_dir "$VOLUME" 0755 root:root
  ensure_dir "$VOLUME/copies" 0700 root:root
  ensure_dir "$SETTINGS_DIRECTORY" 0755 root:root
  ensure_dir "$PROGRAM_DIRECTORY" 0755 root:root
  # A timer may start a job at any moment. jobs.py is written last, so that a new jobs.py always finds its drivers.
  while read -r file; do
    ensure_quietly "$PROGRAM_DIRECTORY/$file" 0644 root:root printf %s "${PYTHON_FILES[$file]}"
  done < <(printf '%s\n' "${!PYTHON_FILES[@]}" | grep -vx jobs.py | sort && echo jobs.py)
  ensure_quietly "$SETTINGS_DIRECTORY/repositories.ini" 0600 root:root \
    run_python passwords.print_repositories "$OFF_SITE" "$OFF_SITE_USER" "$1"
  ensure_file "$SETTINGS_DIRECTORY/settings.json" 0644 root:root printf %s "$SETTINGS"
}

# deploy_jobs <line for their services>...
deploy_jobs() {
  local index
  ensure_unit backup@.service backup_unit "$@"
  ensure_unit restore-test@.service recorded_unit restore-test 'Test the restore of %i' "$@" '' '[Unit]' 'After=keybuzz-backup@%i.service'
  for index in "${!SOURCES[@]}"; do ensure_unit "backup@${SOURCES[index]}.timer" timer_unit "${CALENDARS[index]} $TIME_ZONE"; done
  # A day after the weekly backups, so that it replays a day's WAL.
  ensure_unit restore-test@.timer timer_unit "Sun 03:00 $TIME_ZONE"
  # Without a reload, a timer would keep starting its service with the old settings.
  if applying; then systemctl daemon-reload; fi
}
