# shellcheck shell=bash
# Purpose: install a Python program that works without the worker: the start guard of a node, or the timer of a proxy.
# Changes: the program and the files that it imports in /usr/local/lib/keybuzz, and its settings in /etc/keybuzz.

PROGRAMS=/usr/local/lib/keybuzz

installed_python() { printf '# Written by keybuzz.\n%s' "${PYTHON_FILES[$1]}"; }

# program_settings <line>...: prints the file that load_cluster in sentinels.py reads.
program_settings() {
  printf '%s\n' "name $CLUSTER" "$@"
  printf 'member %s\n' "${SERVERS[@]}"
  printf 'redis-password %s\nsentinel-password %s\n' "$REDIS_PASSWORD" "$SENTINEL_PASSWORD"
}

# ensure_program <name> <Python file that the script needs> <line of its settings>...
ensure_program() {
  local file
  ensure_dir /etc/keybuzz 0755 root:root
  ensure_dir "$PROGRAMS" 0755 root:root
  # index.ts lists the same files for `remove`.
  for file in script.py resp.py sentinels.py; do ensure_file "$PROGRAMS/$file" 0644 root:root installed_python "$file"; done
  ensure_file "$PROGRAMS/$1" 0644 root:root installed_python "$2"
  ensure_file "/etc/keybuzz/$1.conf" 0600 root:root program_settings "${@:3}"
}

# program_command <name>: prints the command that runs the program with its settings. Python starts faster with -S.
program_command() { printf '%s' "$PYTHON -B -E -S $PROGRAMS/$1 /etc/keybuzz/$1.conf"; }
