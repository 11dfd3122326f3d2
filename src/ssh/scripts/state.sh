# shellcheck shell=bash
# The state of detached work. Prepended to each of the other scripts in this directory, except read.sh.
# Variables: $DIR the work's directory, $UNIT its systemd unit.

set -u

# Returns 0 if the unit is active, 1 if it is not, 2 if systemd did not respond.
unit_alive() {
  case "$(systemctl show --property=ActiveState --value -- "$1" 2>/dev/null)" in
    inactive | failed) return 1 ;;
    active | activating | deactivating | reloading | refreshing | maintenance) return 0 ;;
    *) return 2 ;;
  esac
}

# Prints absent, unsafe, done, running, unknown, prepared, lost or rebooted. The order matters: first the result, then
# the unit, then the start marker, and only then does the boot ID tell lost from rebooted.
look() {
  # A link may lead to a directory that somebody else controls.
  if [ -L "${DIR%/*}" ] || [ -L "${DIR%/*/*}" ]; then
    echo unsafe
    return
  fi
  [ -e "$DIR" ] || [ -L "$DIR" ] || { echo absent; return; }
  [ "$(stat --format='%u:%g:%a:%F' -- "$DIR")" = '0:0:700:directory' ] || { echo unsafe; return; }
  [ ! -e "$DIR/result" ] || { echo "done"; return; }
  unit_alive "$UNIT"
  local alive=$?
  ((alive != 0)) || { echo running; return; }
  # It may have ended between the two checks.
  [ ! -e "$DIR/result" ] || { echo "done"; return; }
  ((alive != 2)) || { echo unknown; return; }
  [ -e "$DIR/started" ] || { echo prepared; return; }
  if [ "$(cat -- "$DIR/boot" 2>/dev/null)" = "$(cat /proc/sys/kernel/random/boot_id)" ]; then echo lost; else echo rebooted; fi
}

answer() {
  printf '::answer %s\n' "$*"
}

# Prints why a path could not be written, read-only, full or unwritable, and the nearest directory that exists.
disk_problem() {
  local directory=$1 blocks_free inodes inodes_free problem=unwritable
  until [ -d "$directory" ]; do directory=$(dirname -- "$directory"); done
  read -r blocks_free inodes inodes_free < <(stat --file-system --format='%a %c %d' -- "$directory")
  if [[ $blocks_free == 0 || ($inodes != 0 && $inodes_free == 0) ]]; then problem=full; fi
  [ -w "$directory" ] || problem=read-only
  echo "$problem $directory"
}

# Takes the host's lock for starting work, as descriptor 9. If that fails, $problem is `busy` or that of the disk.
take_lock() {
  if ! exec 9>>"${DIR%/*}/.lock"; then
    problem=$(disk_problem "${DIR%/*}")
    return 1
  fi
  problem=busy
  flock --wait 20 9
}

# Writes a file atomically. $1 path, $2 text.
write_whole() {
  printf '%s' "$2" >"$1.new" && sync -- "$1.new" && mv --force --no-target-directory -- "$1.new" "$1"
}

# Creates the start marker itself, so that the work can never start. Fails if it has started already.
forbid_start() {
  mkdir -- "$DIR/started" 2>/dev/null || return 1
  write_whole "$DIR/result" $'refused none 0 none\n' || :
}

# Makes sure that the work has either started or never will. If that fails, $problem says why.
forbid_unless_started() {
  problem=unsafe
  [ "$(look)" != unsafe ] || return 1
  umask 077
  mkdir --parents -- "${DIR%/*}"
  if take_lock; then
    mkdir -- "$DIR" 2>/dev/null
    [ "$(look)" != prepared ] || forbid_start
    exec 9>&-
    case "$(look)" in
      absent | prepared) problem=$(disk_problem "$DIR") ;;
      *) return 0 ;;
    esac
  fi
  [ -e "$DIR/started" ]
}
