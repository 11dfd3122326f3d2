# shellcheck shell=bash
# Purpose: apply UFW's rules to the ports that Docker publishes. Their traffic is forwarded, so UFW never sees it.
# Changes: a chain of iptables behind DOCKER-USER, and the file and the unit that load it before Docker starts.

PUBLISHED_CHAIN=keybuzz-published
PUBLISHED_RULES=/etc/ufw/keybuzz-published.rules
PUBLISHED_UNIT=keybuzz-published-ports.service

# Ask this first: any docker command would start a stopped daemon through its socket.
docker_runs() { [[ -e /run/docker.pid ]]; }

ask_docker() { timeout 10 docker "$@" 2>/dev/null; }

# list_published: prints `<protocol> <port> <container> <its pid> <its own port>` for each port that a running container
# publishes on a public IPv4 address, or on all. A port of CLUSTER_PORTS is included even if it is only published on a private address.
list_published() {
  local ids
  # Most hosts have none, and iptables tells that faster than Docker.
  if ! docker_runs || [[ $(iptables -w 5 -t nat -S DOCKER 2>/dev/null) != *DNAT* ]]; then return 0; fi
  ids=$(ask_docker ps --quiet) || return 1
  # shellcheck disable=SC2016,SC2086 # Go's variables, and a list of IDs
  ask_docker container inspect --format '{{range $own, $all := .NetworkSettings.Ports}}{{range $all}}
    {{- println .HostIp .HostPort (slice $.Name 1) $.State.Pid $own}}{{end}}{{end}}' $ids | awk -v cluster=" ${CLUSTER_PORTS[*]} " '
    $1 ~ /^[0-9.]+$/ && $1 !~ /^127\./ && $2 $4 $5 ~ /^[0-9]+\/(tcp|udp)$/ {
      split($5, own, "/")
      if ($1 ~ /^(10|192\.168|172\.(1[6-9]|2[0-9]|3[01]))\./ && !index(cluster, " " $2 "/" own[2] " ")) next
      print own[2], $2, $3, $4, own[1]
    }'
}

# list_sources <protocol> <port>: prints `<RETURN|DROP> <source> [<interface>]` for each of UFW's rules about it, ours first.
list_sources() {
  query_rules '
    for (w = 1; w <= WANTED; w++) {
      if (WANTED_PROTOCOL[w] ~ "any|" protocol && shared_ports(WANTED_PORTS[w], port)) print "RETURN", WANTED_FROM[w]
    }
    for (r = 1; r <= COUNT; r++) {
      if (COMMENT[r] ~ own || !overlaps(r, protocol, port)) continue
      print (ACTION[r] ~ /^(allow|limit)$/ ? "RETURN" : "DROP"), FROM[r] (INTERFACE[r] == "" ? "" : " " INTERFACE[r])
    }' protocol="$1" port="$2"
}

# is_public <protocol> <port>: a rule opens it to everybody.
is_public() { [[ $(list_sources "$1" "$2" | awk '$2 == "0.0.0.0/0" && NF == 2 && !n++ { print $1 }') == RETURN ]]; }

# match_published <protocol> <port>: Docker has already rewritten the port, so only conntrack knows it.
match_published() { printf -- '-p %s -m conntrack --ctstate DNAT --ctorigdstport %s --ctdir ORIGINAL' "$1" "$2"; }

is_filtered() {
  # shellcheck disable=SC2046 # a list of options
  iptables -w 5 -C DOCKER-USER -j "$PUBLISHED_CHAIN" && iptables -w 5 -C "$PUBLISHED_CHAIN" $(match_published "$1" "$2") -j DROP
} 2>/dev/null

# is_exposed <protocol> <port>: succeeds when everybody can reach the published port, although no rule allows that.
is_exposed() { ! is_filtered "$1" "$2" && ! is_public "$1" "$2"; }

# list_exposed: prints the lines of list_published for the exposed ports.
list_exposed() {
  local published protocol port rest
  published=$(list_published) || return 1
  while read -r protocol port rest; do
    if [[ -z $port ]] || ! is_exposed "$protocol" "$port"; then continue; fi
    printf '%s\n' "$protocol $port $rest"
  done <<<"$published"
}

# list_published_clients <pid of the container> <its own port>: the IPv4 clients that are connected from outside of Docker.
list_published_clients() {
  local client
  while read -r client; do
    if [[ ! $(ip -o route get "$client") =~ \ dev\ (lo\ |docker0|br-) ]]; then printf '%s\n' "$client"; fi
  done < <(nsenter --net --target "$1" ss -Htn state established "sport = :$2" | grep -oE '[0-9]+(\.[0-9]+){3}' | sort -u)
}

# published_rules_to_add: like rules_to_add in ports-in-use.sh, for the ports that a deploy would begin to filter. It also
# checks a cluster's port that is already filtered, because a deploy may narrow that filter.
published_rules_to_add() {
  local published protocol port name pid own client
  published=$(list_published) || return 1
  while read -r protocol port name pid own; do
    if [[ -z $port ]] || ! { is_cluster_port "$protocol" "$port" || is_exposed "$protocol" "$port"; }; then continue; fi
    if [[ $(access_to "$protocol" "$port" any) == closed ]]; then
      printf '%s\n' "$port/$protocol (container $name)|ufw allow $port/$protocol"
    elif [[ $protocol == tcp ]]; then
      for client in $(list_published_clients "$pid" "$own"); do
        if ! has_rule_for_client "$port" "$client"; then print_client_rule "$port" "$client" "container $name"; fi
      done
    fi
  done <<<"$published"
}

# published_rules <lines that start with a protocol and a port>: for iptables-restore. Containers can still reach each other.
published_rules() {
  local protocol port match action source interface
  printf '%s\n' '# Written by keybuzz.' '*filter' ":$PUBLISHED_CHAIN - [0:0]" "-A $PUBLISHED_CHAIN -i "{docker0,br-+}' -j RETURN'
  while read -r protocol port; do
    if [[ -z $port ]] || is_public "$protocol" "$port"; then continue; fi
    match="-A $PUBLISHED_CHAIN $(match_published "$protocol" "$port")"
    while read -r action source interface; do
      printf '%s\n' "$match -s $source ${interface:+-i $interface }-j $action"
    done < <(list_sources "$protocol" "$port")
    printf '%s\n' "$match -j DROP"
  done < <(cut -d ' ' -f 1,2 <<<"$1" | sort -u)
  printf 'COMMIT\n'
}

published_unit() {
  cat <<END
# Written by keybuzz.
[Unit]
Description=Apply the firewall to the ports that Docker publishes
After=ufw.service
Before=docker.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=iptables-restore --wait --noflush $PUBLISHED_RULES
ExecStart=-iptables --wait -N DOCKER-USER
ExecStart=sh -c 'iptables --wait -C DOCKER-USER -j $PUBLISHED_CHAIN || iptables --wait -I DOCKER-USER -j $PUBLISHED_CHAIN'

[Install]
WantedBy=multi-user.target docker.service
END
}

ensure_published_ports() {
  local exposed filtered='' protocol port name others
  exposed=$(list_exposed) || fail "Can't list the ports that Docker publishes." "Check Docker, then try again."
  # A container may only be stopped for now, so a port keeps its filter.
  if [[ -f $PUBLISHED_RULES ]]; then filtered=$(sed -nE 's/.* -p (tcp|udp) .* --ctorigdstport ([0-9]+) .*/\1 \2/p' "$PUBLISHED_RULES"); fi
  if [[ -z $exposed$filtered ]]; then return 0; fi
  while read -r protocol port name _; do
    if [[ -z $port ]]; then continue; fi
    if is_cluster_port "$protocol" "$port"; then others='other hosts'; else others='the internet'; fi
    with_restart "$PUBLISHED_UNIT" change port "$port/$protocol" "of the container $name: no longer open to $others"
  done <<<"$exposed"
  with_restart "$PUBLISHED_UNIT" ensure_file "$PUBLISHED_RULES" 0640 root:root published_rules "$exposed"$'\n'"$filtered"
  with_restart "$PUBLISHED_UNIT" ensure_file "/etc/systemd/system/$PUBLISHED_UNIT" 0644 root:root published_unit
  ensure_service "$PUBLISHED_UNIT"
}

report_published_ports() {
  local exposed
  if ! exposed=$(list_exposed); then
    fact firewall.published unknown
  elif [[ -n $exposed ]]; then
    fact firewall.published "$(awk '{ print "container=" $3 ",port=" $2 ($1 == "udp" ? "/udp" : "") }' <<<"$exposed")"
  fi
}
