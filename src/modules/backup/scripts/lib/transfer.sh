# shellcheck shell=bash
# needs: services.sh software.py
#
# Purpose: on a source's host, push its software to the backup host, and fetch a scratch copy from there.
# Inputs: SOURCE (its name), BACKUP_ADDRESS, TRANSFER_PASSWORD.

SOFTWARE_DIRECTORY=/var/lib/keybuzz/software

# with_repository <command>...: restic finds the source's repository on the backup host in its environment.
with_repository() {
  RESTIC_REPOSITORY="rest:http://$SOURCE:$TRANSFER_PASSWORD@$BACKUP_ADDRESS:8000/$SOURCE" RESTIC_PASSWORD=$TRANSFER_PASSWORD "$@"
}

software_restic() { with_repository restic --no-cache "$@"; }

# is_pushed <tag>
is_pushed() {
  command -v restic >/dev/null && [[ $(port_state "$BACKUP_ADDRESS" 8000) == open ]] &&
    [[ $(software_restic snapshots --no-lock --json --host "$HOST" --tag "$1" 2>/dev/null) == '[{'* ]]
}

# in_service <program> [<argument>...]: as root, where the service is installed.
in_service() { showing_errors service_run 600 root "$@"; }

# list_software <program or directory>...: prints their files, the libraries that they need, a shell, locales and time zones.
list_software() {
  # shellcheck disable=SC2016 # for that shell
  in_service sh -c '
    files=$(find -L "$@" /bin/sh "$(command -v gzip)" "$(command -v cat)" -type f ! -path "*/bitcode/*" ! -name "llvmjit*")
    echo "$files"
    echo "$files" | grep -E "/s?bin/|\.so$" | while read -r file; do ldd "$file"; done 2>/dev/null |
      sed -nE "s|^[[:space:]]+(.* => )?(/[^ ]+) \(.*|\2|p"
    ls -d /etc/ld.so.cache /usr/lib/locale /usr/share/zoneinfo/[A-Z]* /usr/share/icu 2>/dev/null || true' sh "$@" |
    xargs -d '\n' realpath -ms -- | sort -u
}

# hash_software <files>: prints a hash that changes whenever one of the files, or the service's image or settings, has changed.
hash_software() {
  {
    in_service xargs stat -Lc '%n %s %Y' <<<"$1" | grep -v '^/etc/ld.so.cache '
    run_python software.list_settings "$SERVICE_IDENTITY"
  } | sha256sum | cut -c 1-16
}

# ensure_software <version, such as postgresql-17> <server program> <directory>...: pushes what a scratch copy needs to run that
# program, which it finds in /. A copy must use the source's own extensions and collations.
ensure_software() {
  local files hash root=$SOFTWARE_DIRECTORY/root
  ensure_packages restic rsync
  files=$(list_software "${@:2}")
  hash=$(hash_software "$files")
  if is_pushed "$hash"; then return 0; fi
  change software "$1" "$(run_python software.describe "$SERVICE_IDENTITY"), predicted"
  if ! applying; then return 0; fi
  if [[ $(port_state "$BACKUP_ADDRESS" 8000) != open ]]; then
    fail "$HOST can't reach port 8000 of the backup host." "Open it in the firewall there (deploy base), then resume the run."
  fi
  SCRATCH+=("$SOFTWARE_DIRECTORY")
  rm -rf -- "$SOFTWARE_DIRECTORY"
  install -d -m 0700 "$SOFTWARE_DIRECTORY"
  mkdir "$root"
  {
    cut -c 2- <<<"$files" | in_service tar -C / -chf - -T - | tar -C "$root" --no-same-owner --no-same-permissions -xf - &&
      ln -s ".$2" "$root/${2##*/}" &&
      with_repository run_python software.try_push_image "$SERVICE_IDENTITY" "$SOFTWARE_DIRECTORY" "$HOST" &&
      software_restic backup --quiet --host "$HOST" --tag software --tag "$1" --tag "$hash" "$SOFTWARE_DIRECTORY"
  } || fail "Could not copy the software of $SOURCE to the backup host." "See the log for the cause, then resume the run."
}

# fetch_copy <path in the copy> <destination> [<option of rsync>...]: only files and directories.
fetch_copy() {
  rsync --recursive --whole-file --contimeout=10 --timeout=60 --password-file=- "${@:3}" \
    "rsync://keybuzz@$BACKUP_ADDRESS:8873/copy/$1" "$2" <<<"$TRANSFER_PASSWORD" ||
    fail "Could not fetch the copy from port 8873 of the backup host." "See the log for the cause, then try again."
}
