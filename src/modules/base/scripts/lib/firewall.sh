# shellcheck shell=bash
# Purpose: the firewall (UFW): only traffic that a rule allows comes in. Our rules are added and removed one by one.
# Changes: UFW's rules with a comment `keybuzz:...`, its default for incoming traffic, and that it is enabled.

USER_RULES=/etc/ufw/user.rules
# UFW keeps comments as hex: this is `keybuzz:`.
OWN_COMMENT=6b657962757a7a3a

# wanted_rules: prints each of RULES, `<name> <protocol> <port> <from>`, in UFW's own notation:
# `<protocol> <port> <from> <hex comment> <name>`.
wanted_rules() {
  local rule name protocol port from comment index
  for rule in "${RULES[@]}"; do
    read -r name protocol port from <<<"$rule"
    comment=$OWN_COMMENT
    for ((index = 0; index < ${#name}; index++)); do printf -v comment '%s%02x' "$comment" "'${name:index:1}"; done
    printf '%s %s %s %s %s\n' "$protocol" "$port" "${from/#any/0.0.0.0/0}" "$comment" "$name"
  done
}

# Neither UFW nor iptables can tell which rule a packet would meet first, so this awk library does. It reads the wanted
# rules (WANTED_*, 1 to WANTED), then UFW's (1 to COUNT), which are lines of this form:
#   ### tuple ### <action>[_log] <protocol> <ports> <to> <source ports> <from> [<app> <app>] in[_<interface>] [comment=<hex>]
# shellcheck disable=SC2016 # awk's own fields
RULES_AWK='
  BEGIN { ANYWHERE = "0.0.0.0/0"; HOSTS = split(addresses, HOST, " ") }
  $1 ~ /^(tcp|udp|any)$/ {
    WANTED_KEY[++WANTED] = $1 " " $2 " " $3; IS_WANTED[$1 " " $2 " " $3] = 1
    WANTED_PROTOCOL[WANTED] = $1; WANTED_PORTS[WANTED] = $2; WANTED_FROM[WANTED] = $3
    WANTED_COMMENT[WANTED] = $4; WANTED_NAME[WANTED] = $5
  }
  $1 $2 == "###tuple" {
    COMMENT[++COUNT] = $NF ~ /^comment=/ ? substr($NF, 9) : ""
    last = COMMENT[COUNT] == "" ? NF : NF - 1
    if ($4 ~ /^route/ || $last !~ /^in/ || $8 != "any") next
    KEY[COUNT] = $5 " " $6 " " $9
    # A rule of ours that is no longer wanted will be deleted, so nothing may rely on it.
    if (COMMENT[COUNT] ~ own && !(KEY[COUNT] in IS_WANTED)) { IS_STALE[COUNT] = 1; STALE_FROM[COUNT] = $9; next }
    sub(/_.*/, "", $4)
    ACTION[COUNT] = $4; PROTOCOL[COUNT] = $5; PORTS[COUNT] = $6; TO[COUNT] = $7; FROM[COUNT] = $9
    INTERFACE[COUNT] = substr($last, 4)
    if (last == 10 && $last == "in" && $7 == ANYWHERE) POSITION[KEY[COUNT]] = COUNT
  }

  function number(network, part) {
    split(network, part, ".")
    return ((part[1] * 256 + part[2]) * 256 + part[3]) * 256 + part[4]
  }
  function size(network, part) { return split(network, part, "/") == 2 ? 2 ^ (32 - part[2]) : 1 }
  function contains(outer, inner) {
    return size(outer) >= size(inner) && int(number(outer) / size(outer)) == int(number(inner) / size(outer))
  }

  function low(range) { return range == "any" ? 1 : range + 0 }
  function high(range) { return range == "any" ? 65535 : substr(range, index(range, ":") + 1) + 0 }
  # The ports of a range that are also in a list such as 80,8000:8100, as a range; empty if there are none.
  function shared_ports(list, range, part, n, i, first, final) {
    n = split(list, part, ",")
    for (i = 1; i <= n; i++) {
      first = low(part[i]) > low(range) ? low(part[i]) : low(range)
      final = high(part[i]) < high(range) ? high(part[i]) : high(range)
      if (first == low(range) && final == high(range)) return range
      if (first <= final) return first == final ? first : first ":" final
    }
    return ""
  }

  # The interface (dev) or local address (src) at which traffic from a source arrives; empty without a route.
  function route(source, field, command, word, n, i) {
    # All hosts share one route, and an address for documentation stands for the internet.
    if (is_host(source)) source = HOST[1] == self ? HOST[HOSTS] : HOST[1]
    if (source == ANYWHERE) source = "192.0.2.1"
    sub("/.*", "", source)
    if (source !~ /^[0-9a-fA-F.:]+$/) return ""
    if (!(source in ROUTE)) {
      command = "ip -o route get " source " 2>/dev/null"
      ROUTE[source] = ""; command | getline ROUTE[source]; close(command)
    }
    n = split(ROUTE[source], word, " ")
    for (i = 1; i < n; i++) if (word[i] == field) return word[i + 1]
    return ""
  }
  function is_host(source) { return index(" " addresses " ", " " source " ") }
  function is_on_path(r, source, pattern) {
    if (TO[r] != ANYWHERE && !contains(TO[r], is_host(source) ? self : route(source, "src"))) return 0
    pattern = INTERFACE[r]; sub(/[+]$/, ".*", pattern)
    return pattern == "" || route(source, "dev") ~ ("^" pattern "$")
  }

  function restricts(r) { return ACTION[r] ~ /^(deny|reject|limit)$/ }
  function overlaps(r, protocol, ports) {
    return (PROTOCOL[r] == "any" || protocol == "any" || PROTOCOL[r] == protocol) && shared_ports(PORTS[r], ports) != ""
  }
  function allows(r, protocol, ports) {
    return ACTION[r] == "allow" && (PROTOCOL[r] == "any" || PROTOCOL[r] == protocol) && shared_ports(PORTS[r], ports) == ports
  }
  # The first rule that allows all of this traffic or restricts some of it; 0 if there is none.
  function first_match(protocol, ports, source, r) {
    for (r = 1; r <= COUNT; r++) {
      if (!(restricts(r) ? overlaps(r, protocol, ports) : allows(r, protocol, ports))) continue
      if (contains(FROM[r], source) && is_on_path(r, source)) return r
    }
    return 0
  }

  # Whether an earlier rule denies all traffic that rule r would admit to this port.
  function is_behind_deny(r, protocol, port, d) {
    for (d = 1; d < r; d++) {
      if (ACTION[d] !~ /^(deny|reject)$/ || !overlaps(d, protocol, port)) continue
      if (INTERFACE[d] != "" && INTERFACE[d] != INTERFACE[r]) continue
      if (contains(FROM[d], FROM[r]) && contains(TO[d], TO[r])) return 1
    }
    return 0
  }

  # Whether a wanted rule allows this traffic.
  function is_wanted_for(protocol, port, source, w) {
    for (w = 1; w <= WANTED; w++) {
      if (WANTED_PROTOCOL[w] !~ "^(any|" protocol ")$" || !shared_ports(WANTED_PORTS[w], port)) continue
      if (contains(WANTED_FROM[w], source)) return 1
    }
    return 0
  }

  # Whether a rule only restricts addresses that are not ours, as seen from wanted rule w.
  function is_ban(r, w, i) {
    if (!restricts(r) || contains(FROM[r], WANTED_FROM[w])) return 0
    for (i = 1; i <= HOSTS; i++) if (contains(FROM[r], HOST[i])) return 0
    return 1
  }
  # The first rule that defeats wanted rule w, for its whole source or for one of our hosts; 0 if there is none.
  function blocker(w, r, i, source) {
    for (r = 1; r <= COUNT; r++) {
      if (r == POSITION[WANTED_KEY[w]] && !restricts(r)) break
      if (!restricts(r) || !overlaps(r, WANTED_PROTOCOL[w], WANTED_PORTS[w])) continue
      for (i = 0; i <= HOSTS; i++) {
        source = i ? HOST[i] : WANTED_FROM[w]
        if (!contains(FROM[r], source) || !contains(WANTED_FROM[w], source) || !is_on_path(r, source)) continue
        if (first_match(WANTED_PROTOCOL[w], WANTED_PORTS[w], source) == r) return r
      }
    }
    return 0
  }
'

# query_rules <awk statements> [<name=value>...]: runs them once RULES_AWK has read all rules.
query_rules() {
  local file=$USER_RULES
  if [[ ! -f $file ]]; then file=/dev/null; fi
  awk -v own="^$OWN_COMMENT" -v self="$LOCAL_ADDRESS" -v addresses="${PLATFORM_ADDRESSES[*]} $PEER" \
    "$RULES_AWK END { $1 }" "${@:2}" <(wanted_rules) "$file"
}

# compare_rules: prints a line `<add|replace|move|delete> <protocol> <port> <from> <name> [<position>]` per difference, in the
# order in which to apply them. A rule that someone else made is as good as ours. A rule moves to the top (position 0), or
# only ahead of its blocker where it could overtake a ban, also one for IPv6.
compare_rules() {
  query_rules '
    for (w = 1; w <= WANTED; w++) {
      same = POSITION[WANTED_KEY[w]]; b = blocker(w)
      if (restricts(same)) print "replace", WANTED_KEY[w], WANTED_NAME[w]
      else if (!same || (COMMENT[same] ~ own && COMMENT[same] != WANTED_COMMENT[w])) print "add", WANTED_KEY[w], WANTED_NAME[w]
      if (!b || b == same) continue
      to = WANTED_FROM[w] == ANYWHERE ? b : 0
      for (r = 1; r < b; r++) if (is_ban(r, w)) to = b
      moves[to] = moves[to] "move " WANTED_KEY[w] " " WANTED_NAME[w] " " to "\n"
    }
    # From the bottom up, so that no move changes the position of the next.
    for (r = COUNT; r >= 0; r--) printf "%s", moves[r + 0]
    for (r = 1; r <= COUNT; r++) if (IS_STALE[r]) print "delete", KEY[r], "-"'
}

# blocked_ports: prints the ports of RULES that an earlier rule denies, rejects or limits, separated by commas.
blocked_ports() {
  query_rules '
    for (w = 1; w <= WANTED; w++) if ((b = blocker(w))) list = list "," shared_ports(PORTS[b], WANTED_PORTS[w])
    print substr(list, 2)'
}

# is_cluster_port <protocol> <port>: succeeds when only the hosts of a cluster may connect to the port.
is_cluster_port() { [[ " ${CLUSTER_PORTS[*]} " == *" $2/$1 "* ]]; }

# outdated_ports: prints the ports of our rules that a deploy would delete, separated by commas.
outdated_ports() {
  query_rules '
    for (r = 1; r <= COUNT; r++) if (IS_STALE[r]) { split(KEY[r], word, " "); list = list "," word[2] }
    print substr(list, 2)'
}

# widened_ports: prints `port=<port>,from=<network>` for each rule of somebody else that opens one of CLUSTER_PORTS to a network
# that doesn't need it. A rule for a single address is a deliberate exception, such as for Prometheus. A rule for the
# loopback interface or for a bridge of Docker admits no other host.
widened_ports() {
  query_rules '
    n = split(ports, PORT, " ")
    for (p = 1; p <= n; p++) {
      split(PORT[p], word, "/")
      for (r = 1; r <= COUNT; r++) {
        if (ACTION[r] !~ /^(allow|limit)$/ || !overlaps(r, word[2], word[1])) continue
        if (size(FROM[r]) == 1 || INTERFACE[r] ~ /^(lo$|docker0$|br-)/) continue
        if (is_wanted_for(word[2], word[1], FROM[r]) || is_behind_deny(r, word[2], word[1])) continue
        list = list " port=" word[1] ",from=" FROM[r]
      }
    }
    print substr(list, 2)' ports="${CLUSTER_PORTS[*]}"
}

# admits_us: succeeds when a connection like ours gets in after the deploy.
admits_us() {
  query_rules '
    if (is_wanted_for("tcp", port, peer)) exit 0
    exit ACTION[first_match("tcp", port, peer)] != "allow"' port="$LOCAL_PORT" peer="$PEER"
}

# overtaken_ban: prints `<port> <from>` if one of our rules can't move ahead of its blocker without lifting a ban behind it.
overtaken_ban() {
  query_rules '
    for (w = 1; w <= WANTED; w++) {
      b = blocker(w)
      # A limit lets in everybody already.
      if (!b || ACTION[b] == "limit") continue
      for (r = b; r <= COUNT && (r != POSITION[WANTED_KEY[w]] || restricts(r)); r++) {
        if (is_ban(r, w) && contains(WANTED_FROM[w], FROM[r]) && overlaps(r, WANTED_PROTOCOL[w], WANTED_PORTS[w])) {
          print WANTED_PORTS[w], FROM[r]
          exit
        }
      }
    }'
}

# require_firewall: refuses rules that would lock us out, or let in somebody who is banned.
require_firewall() {
  local ban fix="Add $PEER to hosts.sshFrom in platform.yaml, then try again."
  if ! admits_us; then
    if [[ $LOCAL_PORT != "$SSH_PORT" ]]; then fix="Set KEYBUZZ_SSH_PORT=$LOCAL_PORT for bot, worker and terminal, then try again."; fi
    refuse "The firewall would lock out KeyBuzz: no rule allows port $LOCAL_PORT from $PEER." "$fix"
  fi
  ban=$(overtaken_ban)
  if [[ -n $ban ]]; then
    refuse "An earlier rule blocks port ${ban% *}, and putting ours first would let in ${ban#* }." \
      "Move the rule against ${ban#* } to the top (ufw delete, ufw prepend), then try again."
  fi
}

# ufw_words <protocol> <port> <from>: sets WORDS to the arguments for ufw.
ufw_words() {
  WORDS=()
  if [[ $1 != any ]]; then WORDS+=(proto "$1"); fi
  WORDS+=(from "${3/#0.0.0.0\/0/any}" to any)
  if [[ $2 != any ]]; then WORDS+=(port "$2"); fi
}

# has_rule <protocol> <port> <from>: succeeds when the kernel has the rule.
has_rule() {
  local -a words=(-w 5 -C ufw-user-input)
  if [[ $3 != 0.0.0.0/0 ]]; then words+=(-s "$3"); fi
  if [[ $1 != any ]]; then words+=(-p "$1"); fi
  case $2 in
    any) ;;
    *[:,]*) words+=(-m multiport --dports "$2") ;;
    *) words+=(--dport "$2") ;;
  esac
  iptables "${words[@]}" -j ACCEPT 2>/dev/null
}

# missing_rules: prints the names of the rules that the kernel lacks, separated by commas. A rule doesn't count as missing
# if an older rule of ours, such as one for the whole network, already allows its traffic.
missing_rules() {
  local protocol port from name rules missing=''
  rules=$(query_rules '
    for (w = 1; w <= WANTED; w++) {
      from = WANTED_FROM[w]; traffic = WANTED_PROTOCOL[w] " " WANTED_PORTS[w] " "
      for (r in STALE_FROM) if (KEY[r] == traffic STALE_FROM[r] && contains(STALE_FROM[r], from)) from = STALE_FROM[r]
      print traffic from, WANTED_NAME[w]
    }') || rules='- - - unknown'
  while read -r protocol port from name; do
    if ! has_rule "$protocol" "$port" "$from"; then missing+=",$name"; fi
  done <<<"$rules"
  printf '%s' "${missing#,}"
}

# input_policies: prints the default policy for incoming packets: `DROP`, or `ACCEPT/DROP` when IPv4 and IPv6 differ.
input_policies() {
  {
    iptables -w 5 -S INPUT
    if [[ -e /proc/net/if_inet6 ]]; then ip6tables -w 5 -S INPUT; fi
  } 2>/dev/null | sed -n 's/^-P INPUT //p' | sort -u | paste -sd '/' || true
}

ufw_is_enabled() { grep -qs '^ENABLED=yes' /etc/ufw/ufw.conf; }
firewall_is_on() { ufw_is_enabled && [[ $(input_policies) == DROP ]]; }

show_unmanaged_rules() {
  query_rules '
    for (r = 1; r <= COUNT; r++) if (ACTION[r] == "allow" && COMMENT[r] !~ own) {
      print "Kept, not managed by KeyBuzz: allow", PROTOCOL[r], PORTS[r], "from", FROM[r]
    }'
}

# move_rule <position> <comment>: moves the rule in WORDS. UFW skips the insertion of a rule that it already has, and
# deletes only an exact match, which `allow` makes of an equal rule with logging.
move_rule() {
  local -a place=(insert "$1")
  if [[ $1 == 0 ]]; then place=(prepend); fi
  ufw allow "${WORDS[@]}" comment "$2"
  ufw --force delete allow "${WORDS[@]}"
  ufw "${place[@]}" allow "${WORDS[@]}" comment "$2"
}

# ensure_rules: adds the new rules before it removes the old ones.
ensure_rules() {
  local verb protocol port from name position differences
  differences=$(compare_rules)
  while read -r verb protocol port from name position; do
    ufw_words "$protocol" "$port" "$from"
    from=${from/#0.0.0.0\/0/anywhere}
    case $verb in
      add) change rule "$name:$protocol/$port" "allow from $from" ;;
      replace) change rule "$name:$protocol/$port" "allow from $from, in place of a rule that blocks it" ;;
      move) change rule "$name:$protocol/$port" "allow from $from, moved ahead of an earlier rule that blocks it" ;;
      delete) change rule "$protocol/$port" "removed: from $from" ;;
    esac
    if ! applying; then continue; fi
    case $verb in
      add | replace) ufw allow "${WORDS[@]}" comment "keybuzz:$name" ;;
      move) move_rule "$position" "keybuzz:$name" ;;
      delete) ufw --force delete allow "${WORDS[@]}" ;;
    esac >/dev/null
  done <<<"$differences"
}

ensure_firewall() {
  show_unmanaged_rules
  ensure_rules
  if [[ -n $(package_version ufw) ]]; then ensure_defaults; fi
  if ! ufw_is_enabled; then
    change firewall ufw enabled
    if applying; then ufw --force enable >/dev/null; fi
  elif ! firewall_is_on || { [[ -n $(missing_rules) ]] && { applying || [[ -z $(compare_rules) ]]; }; }; then
    change firewall ufw reload
    if applying; then ufw reload >/dev/null; fi
  fi
  if ! applying; then return 0; fi
  if ! firewall_is_on || [[ -n $(missing_rules) ]]; then
    fail "The firewall is not active: the INPUT policy is $(input_policies), missing rules: $(missing_rules)." \
      "See ufw status verbose on the host, which reverts the change by itself."
  fi
}

# ensure_defaults: UFW denies by default, also for IPv6, and starts at boot.
ensure_defaults() {
  if ! grep -qs '^DEFAULT_INPUT_POLICY="DROP"' /etc/default/ufw; then
    change firewall default 'deny incoming'
    if applying; then ufw default deny incoming >/dev/null; fi
  fi
  if ! grep -qs '^IPV6=yes' /etc/default/ufw; then
    change firewall ipv6 filtered
    if applying; then sed -i 's/^IPV6=.*/IPV6=yes/' /etc/default/ufw; fi
  fi
  if ! unit_is ufw.service enabled; then
    change service ufw.service enabled
    if applying; then systemctl --quiet enable ufw.service; fi
  fi
}

report_firewall() {
  local blocked outdated widened
  if [[ -z $(package_version ufw) ]]; then
    fact firewall absent
    return 0
  fi
  if ufw_is_enabled; then fact firewall on; else fact firewall off; fi
  fact firewall.policy "$(input_policies)"
  fact firewall.missing "$(missing_rules)"
  blocked=$(blocked_ports)
  outdated=$(outdated_ports)
  widened=$(widened_ports)
  fact_if_set firewall.blocked "$blocked"
  fact_if_set firewall.outdated "$outdated"
  fact_if_set firewall.widened "$widened"
}
