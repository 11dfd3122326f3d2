#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh perl.sh json.sh http.sh rabbitmq.sh cli.sh
#
# Purpose: import what the cluster shares: users, the applications' virtual host with quorum queues by default, and its
#          policy.
# Inputs: PART (`bootstrap` imports what must exist before other nodes join: users, virtual host, permissions; `complete`
#         adds what is replicated to every node, so it needs them all: exchange, queue, policy).
# Secrets: APP_PASSWORD MONITOR_PASSWORD
# Changes: definitions are imported where they differ; the default user `guest` is deleted.

# present_definitions: as exported by the node; `{}` when it is not running.
present_definitions() {
  if command -v rabbitmqctl >/dev/null && [[ -n $(node_listener) ]]; then
    HOME=/root timeout 60 rabbitmqctl --quiet export_definitions - --format json </dev/null
  else
    printf '{}'
  fi
}

node_listener() { ss -Hltn "sport = :$AMQP_PORT"; }

# password_hash <present definitions> <user> <name of the password variable>: the existing hash if it matches the
# password, else a new one. RabbitMQ's hash is base64 of a 4-byte salt and SHA-256 of salt and password.
password_hash() {
  local stored salt
  # shellcheck disable=SC2016 # perl's own variables
  stored=$(read_json 'my ($user) = grep { $_->{name} eq $ARGV[0] } @{ decode(join "", <STDIN>)->{users} // [] }; print $user->{password_hash} // ""' "$2" <<<"$1")
  salt=$(printf '%s' "$stored" | base64 -d 2>/dev/null | od -An -v -tx1 -N4 | tr -d ' \n')
  if [[ ${#salt} == 8 && $(hash_with "$salt" "$3") == "$stored" ]]; then
    printf '%s' "$stored"
  else
    hash_with "$(od -An -v -tx1 -N4 /dev/urandom | tr -d ' \n')" "$3"
  fi
}

# hash_with <salt, hexadecimal> <name of the password variable>
hash_with() {
  local hash
  hash=$({ decode_hex "$1" && printf '%s' "${!2}"; } | sha256sum | cut -d ' ' -f 1)
  decode_hex "$1$hash" | base64 -w 0
}

# decode_hex <hexadecimal>
decode_hex() {
  local at
  for ((at = 0; at < ${#1}; at += 2)); do printf '%b' "\\x${1:at:2}"; done
}

# wanted_definitions <present definitions>. After 20 deliveries without an acknowledgement, a message is dead-lettered,
# so that it neither blocks its queue nor gets lost.
wanted_definitions() {
  local sha='"hashing_algorithm": "rabbit_password_hashing_sha256"' all='"configure": ".*", "write": ".*", "read": ".*"'
  # The monitoring user only sees queues of virtual hosts it has permissions for, so it gets empty ones.
  local none='"configure": "^$", "write": "^$", "read": "^$"'
  cat <<END
{"users": [
  {"name": "$APP", "password_hash": "$(password_hash "$1" "$APP" APP_PASSWORD)", $sha, "tags": []},
  {"name": "$MONITOR", "password_hash": "$(password_hash "$1" "$MONITOR" MONITOR_PASSWORD)", $sha, "tags": ["monitoring"]}],
 "vhosts": [{"name": "$VHOST", "default_queue_type": "quorum", "metadata": {"description": "applications", "tags": [], "default_queue_type": "quorum"}}],
 "permissions": [{"user": "$APP", "vhost": "$VHOST", $all}, {"user": "$MONITOR", "vhost": "$VHOST", $none}]
END
  if [[ $PART == bootstrap ]]; then
    printf '}\n'
    return 0
  fi
  cat <<END
, "policies": [{"vhost": "$VHOST", "name": "keybuzz", "pattern": "^(?!keybuzz[.]dead-letters$)", "apply-to": "queues", "priority": 0,
   "definition": {"delivery-limit": 20, "dead-letter-exchange": "$DEAD_LETTERS"}}],
 "exchanges": [{"name": "$DEAD_LETTERS", "vhost": "$VHOST", "type": "fanout", "durable": true, "auto_delete": false, "arguments": {}}],
 "queues": [{"name": "$DEAD_LETTERS", "vhost": "$VHOST", "durable": true, "auto_delete": false, "arguments": {"x-queue-type": "quorum"}}],
 "bindings": [{"source": "$DEAD_LETTERS", "vhost": "$VHOST", "destination": "$DEAD_LETTERS", "destination_type": "queue", "routing_key": "", "arguments": {}}]}
END
}

# Reads the wanted and the present definitions from stdin, separated by a record separator. Prints `kind target` for
# each wanted one that is missing or differs, one per line. Extra definitions and fields are ignored.
# shellcheck disable=SC2016 # perl's own variables
DIFFERENCES='
my ($wanted, $present) = map { decode($_) } split /\x1e/, join "", <STDIN>;
my %keys = (users => [qw(name)], vhosts => [qw(name)], permissions => [qw(user vhost)], bindings => [qw(vhost source destination routing_key)]);
my %kinds = (users => "user", vhosts => "vhost", permissions => "permission", policies => "policy", exchanges => "exchange", queues => "queue", bindings => "binding");
sub differs {
  my ($wanted, $present, $name) = @_;
  if (ref $wanted eq "HASH") { return scalar grep { differs($wanted->{$_}, ref $present eq "HASH" ? $present->{$_} : undef, $_) } keys %$wanted }
  if ($name eq "tags") { $_ = join ",", ref $_ ? @$_ : ($_ // "") for ($wanted, $present) }
  return !defined $present || $wanted ne $present;
}
for my $kind (qw(vhosts users permissions exchanges queues bindings policies)) {
  my $id = sub { my ($one) = @_; join ":", map { $one->{$_} // "" } @{ $keys{$kind} // [qw(vhost name)] } };
  my %existing = map { $id->($_) => $_ } @{ $present->{$kind} // [] };
  for my $one (@{ $wanted->{$kind} // [] }) {
    my $other = $existing{$id->($one)};
    # Versions differ in where a virtual host has its queue type.
    my $is_same = $kind eq "vhosts" && defined $other ? ($other->{metadata}{default_queue_type} // $other->{default_queue_type} // "") eq "quorum" : !differs($one, $other, $kind);
    print "$kinds{$kind} ", $id->($one), "\n" unless $is_same;
  }
}
print "guest guest\n" if grep { $_->{name} eq "guest" } @{ $present->{users} // [] };
'

# differences <present definitions>: from the wanted ones, as printed by DIFFERENCES.
differences() { { printf '%s\x1e%s' "$WANTED" "$1"; } | read_json "$DIFFERENCES"; }

# rabbitmqctl returns before the import is complete.
is_imported() { [[ -z $(differences "$(present_definitions)") ]]; }

main() {
  local present kind target file
  present=$(present_definitions) ||
    refuse "RabbitMQ could not export its definitions." "See journalctl -u $RABBITMQ_UNIT on the host."
  WANTED=$(wanted_definitions "$present")
  while read -r kind target; do
    case $kind in
      guest) change user guest removed ;;
      vhost) change vhost "$target" "quorum queues by default" ;;
      user) change user "$target" "with the password from rabbitmq.env" ;;
      *) change "$kind" "$target" ;;
    esac
  done < <(differences "$present")
  if ((CHANGES == 0)) || ! applying; then return 0; fi
  scratch_directory
  chown rabbitmq "$SCRATCH_DIRECTORY"
  file=$SCRATCH_DIRECTORY/definitions.json
  install -m 0600 -o rabbitmq /dev/null "$file"
  printf '%s\n' "$WANTED" >"$file"
  run_cli rabbitmqctl import_definitions "$file"
  if grep -q '"name":"guest"' <<<"$present"; then run_cli rabbitmqctl delete_user guest; fi
  if ! wait_for 60 is_imported; then
    fail "Some definitions are still missing 60 s after the import." "See /var/log/rabbitmq on the host."
  fi
}

main "$@" </dev/null
