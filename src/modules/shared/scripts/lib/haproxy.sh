# shellcheck shell=bash
# Purpose: HAProxy, which several modules share: common settings, statistics, and a configuration fragment for each module.
# Changes: package haproxy, a drop-in of haproxy.service, /etc/haproxy/conf.d (a fragment 0640 root:haproxy).

HAPROXY_UNIT=haproxy.service
HAPROXY_MAIN=/etc/haproxy/haproxy.cfg
HAPROXY_FRAGMENTS=/etc/haproxy/conf.d
HAPROXY_STATS_PORT=8404
HAPROXY_ENVIRONMENT=/etc/haproxy/keybuzz.env

# The distribution's files stay as they are. Both the unit's Environment= and /etc/default/haproxy can set EXTRAOPTS; a
# drop-in's EnvironmentFile= is read last and overrides them.
haproxy_environment() {
  printf '# Written by keybuzz: HAProxy also loads the fragments, one of each module.\n'
  printf 'EXTRAOPTS=-S /run/haproxy-master.sock -f %s\n' "$HAPROXY_FRAGMENTS"
}

# haproxy_base <private address>
haproxy_base() {
  cat <<END
# Written by keybuzz: what all modules' fragments share.
global
    # A reload leaves the old process with its sessions and without checks: bounded.
    hard-stop-after 30m

defaults keybuzz-tcp
    mode tcp
    log global
    option dontlognull
    option clitcpka
    option srvtcpka
    timeout connect 2s
    timeout check 2s
    timeout client 24h
    timeout server 24h

defaults keybuzz-http
    mode http
    timeout connect 2s
    timeout client 10s
    timeout server 10s

frontend keybuzz_stats from keybuzz-http
    bind $1:$HAPROXY_STATS_PORT
    bind 127.0.0.1:$HAPROXY_STATS_PORT
    monitor-uri /health
    stats enable
    stats uri /stats
END
}

# haproxy_preflight <private address> <fragment> <port of the fragment>...
haproxy_preflight() {
  local address=$1 fragment=$2 port
  shift 2
  require_host "$address"
  require_unit "$HAPROXY_UNIT"
  require_space /etc/haproxy 512
  require_ports "$HAPROXY_UNIT" "$@" "$HAPROXY_STATS_PORT"
  if [[ -f $HAPROXY_FRAGMENTS/$fragment ]]; then return 0; fi
  for port; do
    if listens "$port"; then
      refuse "HAProxy already uses port $port in a configuration that is not from KeyBuzz." \
        "Remove that frontend from $HAPROXY_MAIN, run systemctl reload haproxy, then try again."
    fi
  done
}

# haproxy_validate <fragment>: refuses when HAProxy's configuration would not be valid with it.
haproxy_validate() {
  local candidate=$1 set output
  if ! command -v haproxy >/dev/null; then return 0; fi
  scratch_directory
  set=$SCRATCH_DIRECTORY
  if [[ -d $HAPROXY_FRAGMENTS ]]; then cp -- "$HAPROXY_FRAGMENTS"/*.cfg "$set" 2>/dev/null || true; fi
  if [[ ! -f $set/00-base.cfg ]]; then haproxy_base 127.0.0.1 >"$set/00-base.cfg"; fi
  cp -- "$candidate" "$set/"
  if output=$(haproxy -c -f "$HAPROXY_MAIN" -f "$set" 2>&1); then return 0; fi
  output=$(redact "${output//$set/$HAPROXY_FRAGMENTS}")
  printf '%s\n' "$output"
  refuse "HAProxy rejects the new configuration with ${candidate##*/}: $(
    printf '%s\n' "$output" | sed -n 's/^\[ALERT\][^:]*: *//p' | awk 'NR == 1'
  )" "Correct the file it names, then try again. The running configuration was not changed."
}

# haproxy_deploy <private address> <name of the fragment> <function that prints it> [<argument>...]
haproxy_deploy() {
  local address=$1 fragment=$2
  shift 2
  ensure_package haproxy "$HAPROXY_UNIT"
  ensure_dir "$HAPROXY_FRAGMENTS" 0755 root:root
  ensure_drop_in "$HAPROXY_UNIT" "EnvironmentFile=-$HAPROXY_ENVIRONMENT"
  with_reload "$HAPROXY_UNIT" ensure_file --validate haproxy_validate "$HAPROXY_FRAGMENTS/00-base.cfg" 0644 root:root \
    haproxy_base "$address"
  with_reload "$HAPROXY_UNIT" ensure_file --validate haproxy_validate "$HAPROXY_FRAGMENTS/$fragment" 0640 root:haproxy "$@"
  with_restart "$HAPROXY_UNIT" ensure_file "$HAPROXY_ENVIRONMENT" 0644 root:root haproxy_environment
  ensure_service "$HAPROXY_UNIT"
}

# haproxy_settled <backend> <number of servers> [<most that may be up>]: succeeds once the reloaded HAProxy has all servers
# and has checked them: until then all count as up, but only the primary should be. Where all nodes serve, pass their number.
haproxy_settled() {
  haproxy_statistics | awk -F, -v backend="$1" -v wanted="$2" -v most="${3:-1}" '
    $1 == backend && $2 != "BACKEND" { servers++; up += $18 ~ /^UP/ }
    END { exit !(servers == wanted && up <= most) }'
}

# haproxy_statistics: prints HAProxy's statistics as CSV; returns 3 or 4, like http_ask, when there are none.
haproxy_statistics() { http_ask 127.0.0.1 "$HAPROXY_STATS_PORT" GET '/stats;csv' </dev/null | awk 'NR > 1'; }

# haproxy_up <output of haproxy_statistics> <backend>: prints the names of its servers that are up, separated by commas.
haproxy_up() {
  printf '%s\n' "$1" | awk -F, -v backend="$2" '
    $1 == backend && $2 != "BACKEND" && $18 ~ /^UP/ { printf "%s%s", separator, $2; separator = "," }'
}

# haproxy_validate_without <fragment>: refuses when HAProxy's configuration would not be valid without it.
haproxy_validate_without() {
  local output
  scratch_directory
  cp -- "$HAPROXY_FRAGMENTS"/*.cfg "$SCRATCH_DIRECTORY"
  rm -- "$SCRATCH_DIRECTORY/$1"
  if [[ ! -f $SCRATCH_DIRECTORY/00-base.cfg ]]; then haproxy_base 127.0.0.1 >"$SCRATCH_DIRECTORY/00-base.cfg"; fi
  if output=$(haproxy -c -f "$HAPROXY_MAIN" -f "$SCRATCH_DIRECTORY" 2>&1); then return 0; fi
  printf '%s\n' "${output//$SCRATCH_DIRECTORY/$HAPROXY_FRAGMENTS}"
  refuse "HAProxy rejects its configuration without $1." \
    "Correct the file named in the log, then try again. Nothing was changed."
}

# haproxy_remove <fragment>: removes it and reloads HAProxy. Call haproxy_validate_without first.
haproxy_remove() {
  with_reload "$HAPROXY_UNIT" remove_file "$HAPROXY_FRAGMENTS/$1"
  if [[ -n $(read_pending "$HAPROXY_UNIT") ]] && unit_is "$HAPROXY_UNIT" active; then ensure_service "$HAPROXY_UNIT"; fi
  clear_pending "$HAPROXY_UNIT"
}
