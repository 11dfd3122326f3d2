# shellcheck shell=bash
# needs: python.sh web.py
#
# Purpose: HTTP requests from shell.

# Timeout for a whole request, s; callers that wait for a slow operation set more.
HTTP_SECONDS=3

# http_ask <address> <port> <method> <path> [<user> <name of the secret>]: the body is on stdin. Prints the HTTP
# status on a line of its own, then the response's body. Returns 3 when nothing listens on the port, 4 when it doesn't answer.
http_ask() { run_python web.ask "$HTTP_SECONDS" "$@"; }

# http_code <address> <port> <path>: prints the HTTP status of a GET; nothing when there is no answer.
http_code() { http_ask "$1" "$2" GET "$3" </dev/null | awk 'NR == 1' || true; }
