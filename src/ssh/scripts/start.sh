# shellcheck shell=bash
# Starts one piece of detached work, at most once per directory, however often it is called.
# Arguments: script_sha256 timeout_seconds [lock number]...
# Variables: $SCRIPT the script, $ASKED its inputs, $WORK the text its unit runs, $SECRETS assignments or nothing.
# Output: one answer line: started | attached | fenced <lock> <newest> | refused <code> <text>.
# Exit: 0 if it answered; otherwise the outcome is unknown. Safe to repeat.

runs=${DIR%/*}
root=${runs%/*}
fences=$root/fences
# In memory only: secrets never reach a disk.
handover=/run/keybuzz
days_kept=30

refuse() {
  answer refused "$@"
  exit 0
}

cant_write() {
  refuse KEYBUZZ_HOST_DISK "$(disk_problem "$1")"
}

# Creates a directory, or checks that the existing one is no link, belongs to root and is private.
ensure_private_directory() {
  [ -d "$1" ] || mkdir --mode=0700 -- "$1" 2>/dev/null || :
  local facts
  facts=$(stat --format='%u:%g:%a:%F' -- "$1" 2>/dev/null) || cant_write "$1"
  [ "$facts" = '0:0:700:directory' ] ||
    refuse KEYBUZZ_RUN_DIRECTORY_UNSAFE "$1 must be a directory that belongs to root, with mode 0700 (it is $facts)."
}

# Others may read the root directory, since modules keep files there, but only root may write to it.
ensure_root_directory() {
  [ -d "$root" ] || mkdir --mode=0755 -- "$root" 2>/dev/null || :
  local facts
  facts=$(stat --format='%u:%F' -- "$root" 2>/dev/null) || cant_write "$root"
  { [ "$facts" = '0:directory' ] && [ -z "$(find "$root" -maxdepth 0 -perm /022)" ]; } ||
    refuse KEYBUZZ_RUN_DIRECTORY_UNSAFE "$root must be a directory that only root can write to (it is $facts)."
}

# A lower number than the highest seen means that another run has taken the lock since. $@: lock number ...
check_fences() {
  local newest
  while (($# >= 2)); do
    newest=0
    if [ -e "$fences/$1" ]; then
      read -r newest <"$fences/$1" || newest=damaged
      [[ $newest =~ ^[0-9]{1,18}$ ]] || refuse KEYBUZZ_FENCE_DAMAGED "$fences/$1 does not contain a number."
    fi
    if ! [ "$2" -ge "$newest" ]; then
      answer fenced "$1" "$newest"
      exit 0
    fi
    shift 2
  done
}

store_fences() {
  (($# > 0)) || return 0
  while (($# >= 2)); do
    write_whole "$fences/$1" "$2"$'\n' || cant_write "$fences/$1"
    shift 2
  done
  sync -- "$fences"
}

# Writes a file unless it exists. $1 path, $2 text.
store_first() {
  { printf '%s' "$2" >"$1.new"; } || cant_write "$1"
  ln --no-target-directory -- "$1.new" "$1" 2>/dev/null || [ -e "$1" ] || cant_write "$1"
  rm --force -- "$1.new"
}

# Writes a file, or refuses if it exists with another text. $1 path, $2 text.
store_once() {
  store_first "$1" "$2"
  printf '%s' "$2" | cmp --silent -- - "$1" ||
    refuse KEYBUZZ_RUN_KEY_REUSED "$1 already exists with other content."
}

# No argument contains a dollar or percent sign, so systemd has nothing to expand. `--expand-environment=no` would be
# safer, but Debian 12's systemd-run does not support it.
start_unit() {
  {
    systemd-run --quiet --collect --unit="$UNIT" --service-type=exec --description="KeyBuzz ${DIR##*/}" \
      --setenv=HOME=/root --setenv=LANG=C.UTF-8 --setenv=LC_ALL=C \
      --setenv=PATH="$PATH" \
      --setenv=SSH_CONNECTION="${SSH_CONNECTION-}" \
      --property=StandardInput=null --property=StandardOutput="append:$DIR/out" --property=StandardError=inherit \
      --property=ExecCondition="/bin/bash $DIR/work begin" --property=ExecStopPost="/bin/bash $DIR/work end" \
      --property=RuntimeMaxSec="$1" --property=TimeoutStopSec=20 --property=OOMPolicy=continue \
      --property=IgnoreSIGPIPE=no --property=LimitCORE=0 \
      /bin/bash "$DIR/work" run >/dev/null
  } 2>&1
}

start_once() {
  local error secrets=$handover/${DIR##*/}
  write_whole "$DIR/boot" "$(cat /proc/sys/kernel/random/boot_id)" || cant_write "$DIR/boot"
  : >>"$DIR/out"
  if [ -n "$SECRETS" ]; then
    { printf '%s' "$SECRETS" >"$secrets.new" && mv --force --no-target-directory -- "$secrets.new" "$secrets"; } ||
      cant_write "$secrets"
  fi
  if error=$(start_unit "$1") && [ -e "$DIR/started" ]; then
    answer started
    return
  fi
  [ -e "$DIR/started" ] || rm --force -- "$secrets"
  if forbid_start; then
    refuse KEYBUZZ_WORK_NOT_STARTED "systemd failed: ${error//$'\n'/ }"
  elif [ -e "$DIR/started" ]; then
    answer attached
  else
    cant_write "$DIR/started"
  fi
}

# Deletes old directories, except those of active units, and secrets left behind by a failed start.
prune() {
  local old
  find "$handover" -mindepth 1 -maxdepth 1 -type f -mmin +5 -delete
  find "$runs" -mindepth 1 -maxdepth 1 -type d -mtime "+$days_kept" -print0 |
    while IFS= read -r -d '' old; do
      unit_alive "keybuzz-${old##*/}.service"
      (($? != 1)) || rm --recursive --force --one-file-system -- "$old"
    done
}

main() {
  local sha=$1 timeout_seconds=$2 problem=''
  shift 2
  umask 077
  ensure_root_directory
  ensure_private_directory "$runs"
  ensure_private_directory "$fences"
  ensure_private_directory "$handover"
  if ! take_lock; then
    [ "$problem" = busy ] || refuse KEYBUZZ_HOST_DISK "$problem"
    refuse KEYBUZZ_HOST_BUSY "another step has been starting there for 20 s."
  fi
  check_fences "$@"
  ensure_private_directory "$DIR"
  [ "$(printf '%s' "$SCRIPT" | sha256sum)" = "$sha  -" ] || refuse KEYBUZZ_SCRIPT_DEFECT "the script was damaged on its way."
  store_once "$DIR/script" "$SCRIPT"
  store_once "$DIR/asked" "$ASKED"
  # Not store_once: another version of the worker may generate another text for the same work.
  store_first "$DIR/work" "$WORK"
  store_fences "$@"
  if [ -e "$DIR/started" ]; then
    answer attached
  else
    start_once "$timeout_seconds"
    prune
  fi
}

main "$@" </dev/null
