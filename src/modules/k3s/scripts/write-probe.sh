#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by write-probe.sh
# needs: lib.sh system.sh preflight.sh kubectl.sh k3s.sh driver.py write-probe.sh
#
# Purpose: write through every master's API during a failover or drill, and report the outage and lost writes. The writer
#          uses K3s' own admin certificate.
# Changes: a transient unit and a directory in /run on this host; ConfigMaps keybuzz-probe-<token>-<endpoint> in the namespace
#          default. Stop removes them.

PROBE_CHECK=api
PROBE_SETTINGS=("master=$ADDRESS:$API_PORT" "tls=$(find_k3s_data)/server/tls")

main() { run_write_probe k3s; }

main "$@" </dev/null
