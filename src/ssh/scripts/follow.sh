# shellcheck shell=bash
# Waits until detached work has printed more or has ended, then prints the new output.
# Arguments: offset bytes_max wait_seconds tail_bytes
# Output: one answer line `<state> <size> <offset> <length> <result>`, then exactly <length> bytes from <offset>.
# If more than bytes_max are available and tail_bytes is not 0, it skips to the last tail_bytes. Changes nothing.
# Its stdin stays open and empty while the caller is connected.

# Sleeps without a child process: `read` times out on the open stdin, or sees its end if the caller has disconnected.
pause() {
  local _
  read -r -t 0.05 _ && return 0
  (($? > 128)) || exit 0
}

# As in lib.sh of the modules: bash would run the commands in a text that it calculates with.
number() {
  [[ $1 =~ ^0*([0-9]{1,18})$ ]] || return 1
  printf '%s' "${BASH_REMATCH[1]}"
}

measure() {
  stat --format=%s -- "$DIR/out" 2>/dev/null || echo 0
}

# True if there is output after the position of descriptor 3. Needs no child process either.
has_grown() {
  local _
  IFS='' read -r -N 1 -u 3 _
}

# Sets $state and $size. Returns at once when the work ends, but only once a second for new output: each answer costs
# the host more than a single line is worth.
wait_for_news() {
  local deadline=$((SECONDS + $2)) round=0
  state=$(look)
  size=$(number "$(measure)") || exit 1
  if [ "$state" = running ] && ((size - $1 < $3)) && exec 3<"$DIR/out"; then
    head --bytes="$1" <&3 >/dev/null
    while [ "$state" = running ] && [ ! -e "$DIR/result" ] && ((SECONDS < deadline)); do
      pause
      ((++round % 20)) || ! has_grown || break
      ((round % 100)) || state=$(look)
    done
  fi
  # The state first, then the size: once the work is done, its output is complete.
  [ "$state" != running ] || [ ! -e "$DIR/result" ] || state="done"
  size=$(number "$(measure)") || exit 1
}

main() {
  local offset bytes_max seconds tail_bytes state size length result='none none none none'
  offset=$(number "$1") && bytes_max=$(number "$2") && seconds=$(number "$3") && tail_bytes=$(number "$4") || exit 64
  wait_for_news "$offset" "$seconds" "$bytes_max"
  [ "$state" != "done" ] || read -r result <"$DIR/result"
  ((offset <= size)) || offset=$size
  if ((tail_bytes > 0 && size - offset > bytes_max)); then offset=$((size - tail_bytes)); fi
  length=$((size - offset < bytes_max ? size - offset : bytes_max))
  answer "$state" "$size" "$offset" "$length" "$result"
  ((length == 0)) || tail --bytes="+$((offset + 1))" -- "$DIR/out" | head --bytes="$length"
}

main "$@"
