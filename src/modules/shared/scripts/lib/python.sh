# shellcheck shell=bash
# needs: loader.py script.py
#
# Purpose: call a function in one of the Python files that a script needs. They stay in memory, so that this also works on a
#          host whose disks are full or that we may not change.
# Inputs: PYTHON_FILES, the text of each file by its name, from the assembled script.

# The distribution's own, which finds the libraries that apt installs.
PYTHON=/usr/bin/python3
PYTHON_OPTIONS=(-I -S -B -X utf8)
# The compiled files are kept in memory until the next boot, because compiling takes longer than most scripts run.
PYTHON_CACHE=/run/keybuzz-python

# Before any call: a caller would take a failed one for a service that doesn't answer.
require_python() {
  if [[ ! -x $PYTHON ]]; then refuse "Python 3 is not installed." "Run apt-get install python3 there, then try again."; fi
}
require_python

# A module's library may fill this list with pairs of a name in lower case and a value. Python finds them in INPUTS.
PYTHON_INPUTS=()

# print_bundle: prints the Python files, the script's secrets and PYTHON_INPUTS, as loader.py reads them.
print_bundle() {
  local file name word
  for file in "${!PYTHON_FILES[@]}"; do printf '%s\0' "$file" "${PYTHON_FILES[$file]}"; done
  for name in "${SECRET_NAMES[@]}"; do printf '%s\0' "$name" "${!name:-}"; done
  for word in cache "$PYTHON_CACHE" "${PYTHON_INPUTS[@]}"; do printf '%s\0' "$word"; done
}

# run_python <file without .py>.<function> [<argument>...]: the function gets stdin. loader.py says what becomes of its result.
run_python() { "$PYTHON" "${PYTHON_OPTIONS[@]}" -c "${PYTHON_FILES['loader.py']}" <(print_bundle) "$@"; }
