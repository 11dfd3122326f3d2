# shellcheck shell=bash
# Purpose: the entry, port 6379 of a HAProxy: our backend, and whether a configuration follows a failover.

# redis_backend <name=address>...
# `role:master` alone is not enough: a returning old primary reports it for about 10 s, and after a switchover two do.
# The real primary is the one with a replica (min-replicas-to-write). Both fields are within the first 64 bytes of the
# answer; with min-recv a mismatch is final at once, where HAProxy would otherwise wait for more until the timeout.
# Without a filter, HAProxy 3.0 never closes a session that is still connecting when the server is marked down (decision 0062).
redis_backend() {
  local member
  printf '    option tcp-check\n    tcp-check connect\n    tcp-check send AUTH\\ %s\\r\\n\n' "$REDIS_PASSWORD"
  cat <<'END'
    tcp-check expect string +OK
    tcp-check send info\ replication\r\n
    tcp-check expect min-recv 64 rstring 'role:master\s+connected_slaves:[1-9]'
    tcp-check send QUIT\r\n
    tcp-check expect string +OK
    retries 0
    filter trace quiet
    default-server check inter 1s fastinter 250ms downinter 250ms fall 2 rise 1 on-marked-down shutdown-sessions
END
  for member; do printf '    server %s %s:%s\n' "${member%%=*}" "${member#*=}" "$REDIS_PORT"; done
}

# Splits the files in @ARGV into @sections, and finds the entry's $front and $back, which are one for `listen`. A section has
# its `text` as written, and its `rules`: without comments, after those of its defaults. Exits with 1 if the backend depends
# on conditions.
# shellcheck disable=SC2016 # perl's own variables
ENTRY_PARSER='
my (@sections, %defaults);
my $kinds = qr/global|defaults|frontend|backend|listen|resolvers|userlist|peers|mailers|cache|program|ring|http-errors|log-forward/;
for my $path (@ARGV) {
  open my $file, "<", $path or exit 1;
  push @sections, {};
  while (my $line = <$file>) {
    my $rule = join " ", split " ", $line =~ s/(?<!\\)#.*//r;
    if (my ($kind, $name, $from) = $rule =~ /^($kinds)(?: (\S+))?(?: from (\S+))?$/) {
      my $inherited = $kind eq "defaults" && !$from ? "" : $defaults{$from}{rules};
      push @sections, { kind => $kind, name => $name, path => $path, rules => $inherited };
      $defaults{""} = $defaults{$name} = $sections[-1] if $kind eq "defaults";
    }
    $sections[-1]{text} .= $line =~ s/\n?\z/\n/r;
    $sections[-1]{rules} .= "$rule\n";
  }
}
my ($front, @more) = grep { $_->{rules} =~ /^bind \S*:6379\b/m } @sections;
exit 1 if !$front || @more || $front->{rules} =~ /^use_backend /m;
my $wanted = $front->{rules} =~ /.*^default_backend (\S+)/ms ? $1 : $front->{name};
my ($back) = grep { $_->{kind} =~ /backend|listen/ && $_->{name} eq $wanted } @sections or exit 1;
exit 1 if $back->{rules} =~ /^(use-server|server-template|external-check) /m;
'

# shellcheck disable=SC2016 # perl's own variables
ENTRY_VERDICT='
my $rules = $back->{rules};
my @servers = grep { !/ disabled\b/ } $rules =~ /^server \S+ (.*)/mg;
my @missing = grep { my ($name, $address) = split /=/; !grep { /^(\Q$address\E|\Q$name\E(\.\S+)?)(:6379)?( |$)/ } @servers }
  split " ", <STDIN>;
my @unchecked = grep { / no-check( |$)/ || !(/ check( |$)/ || $rules =~ /^default-server.* check( |$)/m) } @servers;
my @lasting = grep { !/ on-marked-down shutdown-sessions( |$)/ } @servers;
my $closes = !@lasting || $rules =~ /^default-server.* on-marked-down shutdown-sessions( |$)/m;
$closes &&= $rules =~ /^filter trace( |$)/m;
my $by_replica = $rules =~ /^tcp-check expect ([^!\n]*connected_slaves:\[?[1-9]|.*! .*connected_slaves:0)/m;
my $by_role = $rules =~ /^option tcp-check$/m && $rules =~ /^tcp-check expect ([^!\n]*role:master|.*! .*role:slave)/m;
my $verdict = @missing ? "lacks-nodes"
  : @unchecked || !$by_role ? "ignores-role"
  : !$by_replica ? "ignores-replicas"
  : !$closes ? "keeps-sessions"
  : "follows";
print "$verdict $back->{path}\n";
'

# judge_entry <name=address of each member, joined by spaces> <file>...: prints follows, or the first defect (lacks-nodes,
# ignores-role, ignores-replicas, keeps-sessions), and the file with the backend.
judge_entry() { perl -e "$ENTRY_PARSER$ENTRY_VERDICT" -- "${@:2}" <<<"$1"; }

# shellcheck disable=SC2016 # perl's own variables
ENTRY_REWRITE='
my $ours = join "", <STDIN>;
my $reject = "    tcp-request connection reject if { nbsrv($wanted) gt 1 }\n";
$back->{text} =~ s/^\h*(balance|retries|filter\h+trace|option\h+(tcp|redis)-check|tcp-check|timeout\h+check|default-server|server)(\h.*)?\n//mg;
$back->{text} =~ s/\n((?:\h*(?:#.*)?\n)*)\z/\n    timeout check 2s\n$ours$1/;
$front->{text} =~ s/\n/\n$reject/ if index($front->{text}, $reject) < 0;
print map { $_->{text} } @sections;
'

# with_our_backend <file> <name=address>...: prints it with our servers and health check. Addresses, access rules, timeouts
# of sessions and other ports stay.
with_our_backend() { redis_backend "${@:2}" | perl -e "$ENTRY_PARSER$ENTRY_REWRITE" -- "$1"; }

# find_entry <name=address>...: judges the running HAProxy. Sets ENTRY to the verdict, ENTRY_FILES to its configuration files
# and ENTRY_FILE to the one with the backend, with paths as HAProxy sees them. Fails when it can't tell.
# shellcheck disable=SC2034 # ENTRY is used by other scripts
find_entry() {
  local root word previous='' file
  find_process "$REDIS_PORT" || return 1
  root=/proc/$PROCESS_MAIN/root ENTRY_FILES=()
  while IFS= read -r -d '' word; do
    if [[ $previous == -f ]]; then
      for file in "$root$word" "$root$word"/*.cfg; do
        if [[ -f $file ]]; then ENTRY_FILES+=("${file#"$root"}"); fi
      done
    fi
    previous=$word
  done <"/proc/$PROCESS/cmdline"
  read -r ENTRY file < <(judge_entry "$*" "${ENTRY_FILES[@]/#/$root}") || return 1
  ENTRY_FILE=${file#"$root"}
}

# After find_entry: the file changed after HAProxy had loaded it, or the host has replaced the one that is mounted.
entry_is_stale() {
  local age changed
  if grep -qF "//deleted $ENTRY_FILE " "/proc/$PROCESS_MAIN/mountinfo"; then return 0; fi
  age=$(number "$(ps -o etimes:1= -p "$PROCESS")") || return 0
  changed=$(number "$(stat -L -c %Y "/proc/$PROCESS_MAIN/root$ENTRY_FILE")") || return 0
  ((changed > EPOCHSECONDS - age + 1))
}
