# shellcheck shell=bash
# needs: base/published-ports.sh control.py
#
# Purpose: find what switching on the firewall would cut off, and refuse until the operator has a rule for it.

# list_sockets <option of ss>...: prints `<protocol> <port> <address> <peer> <pid> <program>` of sockets that need a rule. The
# address is `any`, `any6` for IPv6 only, or a single one. Sockets of the kernel (WireGuard, VXLAN) have pid 0.
list_sockets() {
  ss -Hntup "$@" | awk '
    function address(text) {
      sub(/:[^:]*$/, "", text); sub(/%.*/, "", text); gsub(/[][]/, "", text); sub(/^::ffff:/, "", text)
      return text == "*" || text == "0.0.0.0" ? "any" : text == "::" ? "any6" : text
    }
    function is_endpoint(text) { return text ~ /^[][0-9a-f.:*]+(%[^ ]+)?:([0-9]+|\*)$/ }
    # Any user can put a line break or a command into the name of a process, and root will paste our rules.
    $1 ~ /^(tcp|udp)$/ && is_endpoint($5) && is_endpoint($6) {
      port = $5; sub(/.*:/, "", port); own = address($5); program = "kernel"; pid = 0
      if (split($0, part, "\"") > 1) program = part[2]
      gsub(/[^A-Za-z0-9._-]/, "_", program)
      if (match($0, /",pid=[0-9]+,fd=[0-9]+\)/)) pid = substr($0, RSTART + 6) + 0
      if (own ~ /^(127\.|::1$)/ || $5 ~ /%lo:/) next
      # UFW lets in the replies to DHCP, DNS, NTP and syslog clients. Port 5355 is LLMNR, which comes with our own resolver.
      if ($1 == "udp" && (port == 68 || port == 546)) next
      if ($1 == "udp" && port + 0 >= 32768 && program ~ /^(systemd-timesyn|chronyd|dhclient|rsyslogd)$/) next
      if (program == "systemd-resolve" && port != 53) next
      print $1, port, own, address($6), pid, program
    }' | sort -u | sort -s -k2,2n
}

# socket_owner <port> <pid> <program>: prints the container or unit, else the program.
socket_owner() { run_python control.describe_owner "$@"; }

# access_to <protocol> <port> <address>: prints `decided` if the operator has a rule for it, even one that denies it, or if ours
# leave it as open as it is; `limited` if ours open it only to some; else `closed`.
access_to() {
  local USER_RULES=$USER_RULES
  if [[ $3 == *:* || $3 == any6 ]]; then USER_RULES=${USER_RULES%.rules}6.rules; fi
  query_rules '
    access = "closed"
    for (w = 1; w <= WANTED; w++) {
      if (WANTED_PROTOCOL[w] != protocol || !shared_ports(WANTED_PORTS[w], port)) continue
      if (WANTED_FROM[w] == ANYWHERE || bound == self) access = "decided"
      if (bound == "any" && access == "closed") access = "limited"
    }
    for (r = 1; r <= COUNT; r++) {
      if (COMMENT[r] ~ own || !overlaps(r, protocol, port)) continue
      # Neither the ban of an address nor a rule for all ports says what becomes of a public port.
      if (PORTS[r] != "any" && (ACTION[r] ~ /^(allow|limit)$/ || FROM[r] ~ /\/0$/)) access = "decided"
      if (bound == self && ACTION[r] == "allow" && contains(FROM[r], self) && is_on_path(r, HOST[1])) access = "decided"
    }
    print access' protocol="$1" port="$2" bound="$3"
}

# has_rule_for_client <TCP port> <client>: succeeds when a rule will allow it, or denies it on purpose.
has_rule_for_client() {
  if [[ $2 == *:* ]]; then
    [[ $(access_to tcp "$1" any6) == decided ]]
    return
  fi
  query_rules '
    if (is_wanted_for("tcp", port, peer)) exit 0
    exit !first_match("tcp", port, peer)' port="$1" peer="$2"
}

# assess_listeners: prints `<access> <protocol> <port> <address> <pid> <program>`. For what Docker publishes, see
# published-ports.sh: only clients of this host and over IPv6 reach its listener.
assess_listeners() {
  local sockets protocol port address pid program access
  sockets=$(list_sockets -l) || return 1
  while read -r protocol port address _ pid program; do
    # A service with a socket for each IP version counts once.
    if [[ -z $port || ($address == any6 && $sockets == *"$protocol $port any "*) ]]; then continue; fi
    access=$(access_to "$protocol" "$port" "$address") || return 1
    if [[ $program == docker-proxy && $access != decided ]]; then access=published; fi
    printf '%s\n' "$access $protocol $port $address $pid $program"
  done <<<"$sockets"
}

# print_client_rule <TCP port> <client> <owner of the port>: prints a line of rules_to_add. For a cluster's port, the line has a
# third column that names the connection, because the client may be an intruder.
print_client_rule() {
  local outsider=''
  if is_cluster_port tcp "$1"; then outsider="$2 to port $1"; fi
  printf '%s\n' "$1/tcp ($3, from $2)|ufw allow from $2 to any port $1 proto tcp|$outsider"
}

# rules_to_add: prints `<port and who uses it>|<ufw command>` for each listener or connected client that would be cut off. A
# firewall that is already on can only cut off the clients of a cluster's port, whose rules follow the inventory.
rules_to_add() {
  local found clients access protocol port address pid program client rule is_on=false
  if firewall_is_on; then is_on=true; fi
  if [[ $is_on == true && ${#CLUSTER_PORTS[@]} == 0 ]]; then return 0; fi
  found=$(assess_listeners) && clients=$(list_sockets) || return 1
  while read -r access protocol port address pid program; do
    if is_cluster_port "$protocol" "$port"; then
      # Whatever address the service listens on, we never advise opening its port to everybody.
      access=limited
    elif [[ $is_on == true ]]; then
      continue
    fi
    if [[ $access == closed ]]; then
      case $address in
        any | any6) rule=$port/$protocol ;;
        *) rule="to $address port $port proto $protocol" ;;
      esac
      printf '%s\n' "$port/$protocol ($(socket_owner "$port" "$pid" "$program"))|ufw allow $rule"
    # Scanners connect to a public sshd all the time. hosts.sshFrom in platform.yaml says who may.
    elif [[ $protocol == tcp && $port != "$LOCAL_PORT" ]]; then
      while read -r client; do
        if has_rule_for_client "$port" "$client"; then continue; fi
        print_client_rule "$port" "$client" "$(socket_owner "$port" "$pid" "$program")"
      done < <(awk -v port="$port" '$1 == "tcp" && $2 == port && $3 != $4 && !seen[$4]++ { print $4 }' <<<"$clients")
    fi
  done <<<"$found"
}

# join_column <lines> <number> <separator>: prints the distinct values of a column of rules_to_add on one line.
join_column() { awk -F'|' -v at="$2" -v between="$3" '$at != "" && !seen[$at]++ { printf "%s%s", n++ ? between : "", $at }' <<<"$1"; }

# require_ports_stay_open: refuses to switch on, narrow or extend the firewall to Docker if that would close a port in use.
require_ports_stay_open() {
  local missing published outsiders reason rules install=''
  missing=$(rules_to_add) || refuse "Can't list the ports that are in use." "Run apt-get install iproute2, then try again."
  published=$(published_rules_to_add) || refuse "Can't list the ports that Docker publishes." "Check Docker, then try again."
  missing+=${missing:+${published:+$'\n'}}$published
  if [[ -z $missing ]]; then return 0; fi
  if [[ -z $(package_version ufw) ]]; then install='apt-get install ufw; '; fi
  reason="The firewall would close ports that are in use: $(join_column "$missing" 1 ', ')."
  rules="these rules on the host, or stricter ones: \`$install$(join_column "$missing" 2 '; ')\`."
  outsiders=$(join_column "$missing" 3 ', ')
  if [[ -z $outsiders ]]; then refuse "$reason" "Add $rules"; fi
  refuse "A host outside the cluster is connected to a cluster's port: $outsiders. Unless you know why, this may be a break-in. $reason" \
    "See docs/ports.md first. A Galera arbitrator belongs in mariadb.otherNodes. Only if you trust each client, add $rules"
}

# show_limited_ports: puts the ports in the plan that stay open, but no longer to everybody.
show_limited_ports() {
  local access protocol port
  if firewall_is_on; then return 0; fi
  while read -r access protocol port; do
    if [[ $access == limited ]]; then change port "$port/$protocol" 'no longer open to the internet'; fi
  done < <(assess_listeners | cut -d' ' -f1-3 | uniq)
}
