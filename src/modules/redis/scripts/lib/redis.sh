# shellcheck shell=bash
# Purpose: talk to Redis and Sentinel, and find the primary of the cluster.

REDIS_PORT=6379
SENTINEL_PORT=26379

# A client that only needs perl-base (essential on Debian and Ubuntu), so proxies need no redis-cli. It has a real
# deadline, keeps secrets out of arguments and environment, and tells a closed port from a timeout by errno.
# stdin: the password, then the words of each command, each terminated by NUL; the word `;` ends a command.
# shellcheck disable=SC2016 # perl's own variables
RESP_CLIENT=$PERL_REACH'
my ($address, $port, $seconds) = @ARGV;
$SIG{ALRM} = $SIG{PIPE} = sub { exit 4 };
alarm $seconds;
my ($password, @words) = do { local $/ = "\0"; map { chomp; $_ } <STDIN> };
my $socket = reach($address, $port);
my $failed = 0;
sub reply {
  my $line = <$socket>;
  exit 4 unless defined $line;
  $line =~ s/\r\n\z//;
  my ($type, $rest) = (substr($line, 0, 1), substr($line, 1));
  if ($type eq "-") { $failed = $rest =~ /^(NOAUTH|WRONGPASS)/ ? 5 : 2; return $line }
  if ($type eq "*") { return map { reply() } 1 .. $rest }
  return $rest unless $type eq "\$";
  return "" if $rest < 0;
  exit 4 unless $rest + 2 == read $socket, my $text, $rest + 2;
  $text = substr $text, 0, $rest;
  $text =~ s/\r//g;
  return $text;
}
sub ask {
  print $socket join "", "*", scalar @_, "\r\n", map { "\$" . length($_) . "\r\n$_\r\n" } @_;
  return reply();
}
if ($password ne "") {
  my $answer = ask("AUTH", $password);
  # ERR: no password is set there.
  $failed = 0 if $answer =~ /^-ERR/;
  if ($failed) { print "$answer\n"; exit $failed }
}
my @command;
for my $word (@words, ";") {
  if ($word ne ";") { push @command, $word; next }
  print "$_\n" for ask(@command);
  @command = ();
}
exit $failed;
'

# redis_ask <address> <port> <name of the password variable> <word>... [";" <word>...]: prints each element of each
# reply on its own line. Status 2: an error reply (printed, `-CODE ...`); 3: nothing listens there; 4: timeout; 5: the
# password was refused.
redis_ask() {
  local address=$1 port=$2 password=${!3:-}
  shift 3
  printf '%s\0' "$password" "$@" | perl -we "$RESP_CLIENT" -- "$address" "$port" 3
}

# ask_redis and ask_sentinel <address> <word>...
ask_redis() { redis_ask "$1" "$REDIS_PORT" REDIS_PASSWORD "${@:2}"; }
ask_sentinel() { redis_ask "$1" "$SENTINEL_PORT" SENTINEL_PASSWORD "${@:2}"; }

# has_password <address> <port>: it rejects a client that has none.
has_password() { [[ $(redis_ask "$1" "$2" NO_PASSWORD PING) == -NOAUTH* ]]; }

# name_in <INFO of a Sentinel> <member>...: sets NAME to the master name of these nodes, else to the first; fails without any.
name_in() {
  local member
  for member in "${@:2}"; do
    if [[ $1 =~ :name=([^,]+),status=[a-z]+,address="$member:$REDIS_PORT", ]]; then
      NAME=${BASH_REMATCH[1]}
      return 0
    fi
  done
  [[ $1 =~ master0:name=([^,]+) ]] && NAME=${BASH_REMATCH[1]}
}

# find_name <member>...: sets NAME to the master name, from the first Sentinel that has one; empty when none has.
# shellcheck disable=SC2034 # NAME is used by other scripts
find_name() {
  local member
  NAME=''
  for member; do
    if name_in "$(ask_sentinel "$member" INFO sentinel)" "$@"; then return 0; fi
  done
}

# info_field <text> <name>: sets FOUND to the value in the line `name:value` of INFO; empty without such a line.
# shellcheck disable=SC2034 # FOUND is used by other scripts
info_field() {
  FOUND=''
  if [[ $'\n'$1 =~ $'\n'"$2":([^$'\n']*) ]]; then FOUND=${BASH_REMATCH[1]}; fi
}

# parse_pairs <text>: fills the array PAIRS from a reply that alternates names and values.
declare -A PAIRS=()
# shellcheck disable=SC2034 # PAIRS is used by other scripts
parse_pairs() {
  local index
  local -a lines
  mapfile -t lines <<<"$1"
  PAIRS=()
  for ((index = 0; index + 1 < ${#lines[@]}; index += 2)); do
    if [[ -n ${lines[index]} ]]; then PAIRS[${lines[index]}]=${lines[index + 1]}; fi
  done
}

# read_config <file>: prints it as the service that was found last sees it. The service chooses the path, and a container's link
# must not lead root to a file or device of the host, so a container reads it itself. Needs services.sh.
read_config() { [[ -n $CONTAINER || -f $1 ]] && service_run 5 head -c 1000000 -- "$1" </dev/null 2>/dev/null; }

# saved_primary <Redis' file>: prints the node that Redis would follow if it started with this file and those that it includes, or
# `none`. Fails when one can't be read.
saved_primary() {
  local text name value
  text=$(read_config "$1") || return 1
  text=$(while read -r name value _; do
    if [[ ${name,,} == include ]]; then read_config "${value//\"/}" || return 1; else printf '%s %s' "$name" "$value"; fi
    printf '\n'
  done < <(grep -iE '^\s*(include|replicaof|slaveof)\s' <<<"$text")) || return 1
  awk 'tolower($1) ~ /^(replicaof|slaveof)$/ { gsub(/"/, ""); primary = $2 }
    END { print primary == "" || tolower(primary) == "no" ? "none" : primary }' <<<"$text"
}

# format_peers <replies to SENTINEL SENTINELS and SENTINEL REPLICAS>: fills the array PEERS with items such as
# `ip=10.0.0.124,port=6379,role=replica,state=up`. The state is down, up, or candidate: Sentinel may promote it.
format_peers() {
  local name value peer role state
  PEERS=()
  while read -r name && read -r value; do
    case $name in
      ip) peer=ip=$value ;;
      port) peer+=,port=$value ;;
      flags)
        if [[ $value == *sentinel* ]]; then role=sentinel; else role=replica; fi
        if [[ $value == *s_down* ]]; then state=down; else state=up; fi
        PEERS+=("$peer,role=$role,state=$state")
        ;;
      slave-priority) if [[ $value != 0 ]]; then PEERS[-1]=${PEERS[-1]/%=up/=candidate}; fi ;;
      *) ;;
    esac
  done <<<"$1"
}

# refuse_outside_candidates <own address> <master name> <member>...: Sentinel chooses the new primary among all replicas,
# but HAProxy only routes to ours.
refuse_outside_candidates() {
  local reply peer
  reply=$(ask_sentinel "$1" SENTINEL REPLICAS "$2") || refuse "Sentinel on this host is not responding." "See status redis."
  format_peers "$reply"
  for peer in "${PEERS[@]}"; do
    if [[ ! $peer =~ ^ip=(.*),port=([0-9]+),.*=candidate$ ]]; then continue; fi
    if [[ " ${*:3} " == *" ${BASH_REMATCH[1]} "* && ${BASH_REMATCH[2]} == "$REDIS_PORT" ]]; then continue; fi
    refuse "Sentinel may promote ${BASH_REMATCH[1]}:${BASH_REMATCH[2]}, which HAProxy does not route to." \
      "Set replica-priority 0 there, then try again."
  done
}

# find_master <seed address> <master name> <member>...: sets MASTER to the address of the primary, and MASTER_FROM to
# sentinels, nodes or nobody. The majority of the Sentinels decides; without any Sentinel, the only node that reports the
# role master; the seed only when nobody in the cluster knows a primary. An unreachable node might know one, so then it
# refuses.
# shellcheck disable=SC2034 # MASTER_FROM is used by other scripts
find_master() {
  local seed=$1 name=$2 member reply status silent='' majority count
  local -A votes=()
  shift 2
  majority=$(($# / 2 + 1))
  for member; do
    status=0
    reply=$(ask_sentinel "$member" SENTINEL GET-MASTER-ADDR-BY-NAME "$name") || status=$?
    case $status in
      0)
        reply=${reply%%$'\n'*}
        if [[ -z $reply ]]; then continue; fi
        if [[ ! $reply =~ ^[A-Za-z0-9][A-Za-z0-9_.:-]*$ ]]; then
          refuse "Sentinel at $member reports a primary that is not an address." "Check that Sentinel: it may be compromised."
        fi
        count=${votes[$reply]:-0}
        votes[$reply]=$((count + 1))
        ;;
      3) ;;
      4) silent+=" $member:$SENTINEL_PORT" ;;
      *) refuse_password "$reply" "Sentinel at $member" SENTINEL_PASSWORD ;;
    esac
  done
  MASTER_FROM=sentinels
  for MASTER in "${!votes[@]}"; do
    count=${votes[$MASTER]}
    if ((count >= majority)); then return 0; fi
  done
  if ((${#votes[@]} > 1)); then
    refuse "The Sentinels disagree about the primary: ${!votes[*]}." "Wait until they agree, then try again."
  fi
  find_master_node "$silent" "$@"
  if ((${#votes[@]} == 1)); then
    MASTER=${!votes[*]}
    if [[ $MASTER_NODES != *" $MASTER"* && $MASTER_NODES != '' ]]; then
      refuse "Sentinel reports $MASTER as the primary, but it is$MASTER_NODES." "Wait until they agree, then try again."
    fi
    return 0
  fi
  MASTER_FROM=nodes
  MASTER=${MASTER_NODES# }
  if [[ -z $MASTER ]]; then
    MASTER_FROM=nobody
    MASTER=$seed
  fi
}

# find_master_node <unreachable Sentinels> <member>...: sets MASTER_NODES to the nodes that report the role master.
find_master_node() {
  local silent=$1 member reply status replicas=''
  shift
  MASTER_NODES=''
  for member; do
    status=0
    reply=$(ask_redis "$member" ROLE) || status=$?
    case $status in
      0) if [[ $reply == master* ]]; then MASTER_NODES+=" $member"; else replicas+=" $member"; fi ;;
      3) ;;
      4) silent+=" $member:$REDIS_PORT" ;;
      *) refuse_password "$reply" "Redis at $member" REDIS_PASSWORD ;;
    esac
  done
  if [[ -n $silent ]]; then
    refuse "Could not find the primary, because these are not responding:$silent." \
      "Start them or remove them from the inventory, then try again."
  fi
  if [[ $MASTER_NODES == *' '*' '* ]]; then
    refuse "Several nodes are primary:$MASTER_NODES." \
      "Decide which node's data to keep, and make the others its replicas."
  fi
  if [[ -z $MASTER_NODES && -n $replicas ]]; then
    refuse "Redis has replicas ($replicas ) but no primary." "Start Redis on the primary, then try again."
  fi
}

# refuse_password <error reply> <program> <secret's name>
refuse_password() {
  if [[ $1 == -DENIED* ]]; then
    refuse "$2 has no password and is in protected mode." "Set a password or protected-mode no there, then try again."
  fi
  refuse "Wrong password for $2." "Correct $3 in redis.env on the worker's machine (mode 0600), then try again."
}
