#!/usr/bin/env bash
# needs: lib.sh mariadb.sh restore.py
#
# Purpose: open the fetched copy with this node's software and settings, and give it the passwords that KeyBuzz uses now.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: only <data directory>.restore, which is removed if this step fails. MariaDB keeps running.

main() {
  if applying; then run_python restore.open_copy; fi
}

main "$@" </dev/null
