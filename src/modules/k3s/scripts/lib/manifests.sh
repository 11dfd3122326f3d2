# shellcheck shell=bash
# Purpose: bring Kubernetes objects to their desired state by server-side apply, and show what that changes.
# Changes: the objects given to ensure_manifest, printed as `::change manifest`.

FIELD_MANAGER=keybuzz
# On an object with this annotation, kubectl deletes every field that its author set and we don't, and no dry run shows that.
LAST_APPLIED=kubectl.kubernetes.io/last-applied-configuration

# The first part of a program that gets kubectl's objects or Lists on stdin, with a record separator between them; each becomes an
# array in @lists. owner_of(object) names the tool or object that manages it, if there is one.
# shellcheck disable=SC2016 # perl's own variables
OBJECTS_READER='
my @lists = map { my $value = /\S/ ? decode(s/": (true|false)(,?)$/": "$1"$2/mgr) : { items => [] }; $value->{items} // [$value] }
  split /\x1e/, join("", <STDIN>), -1;
sub name_of { return lc($_[0]{kind}) . "/$_[0]{metadata}{name}" }
sub owner_of {
  my $meta = $_[0]{metadata};
  my %marks = (%{ $meta->{labels} // {} }, %{ $meta->{annotations} // {} });
  my ($application) = split /:/, $marks{"argocd.argoproj.io/tracking-id"} // "";
  return "Argo CD (application $application)" if defined $application;
  return "Argo CD" if grep { ($_->{manager} // "") =~ /\Aargocd-/ } @{ $meta->{managedFields} // [] };
  # Flux first: its releases have the annotation of Helm, too.
  my $flux = $marks{"kustomize.toolkit.fluxcd.io/name"} // $marks{"helm.toolkit.fluxcd.io/name"};
  return "Flux ($flux)" if defined $flux;
  my $release = $marks{"meta.helm.sh/release-name"};
  return "Helm (release $release)" if defined $release;
  return join ", ", map { "$_->{kind} $_->{name}" } @{ $meta->{ownerReferences} // [] };
}
'

# Gets the live and the wanted objects, and our field manager as argument. Prints a reason and a fix for the first one that we must not change.
# shellcheck disable=SC2016 # perl's own variables
FOREIGN_OBJECT='
my %wanted = map { name_of($_) => $_ } @{ $lists[1] };
sub stop { print map { s/\s/ /gr . "\n" } @_; exit 0 }
sub missing_from { my ($list, @names) = @_; return grep { my $name = $_; !grep { $_ eq $name } @$list } @names }
sub names_of { return map { $_->{name} // () } @{ $_[0] // [] } }
# An apply replaces these two lists as a whole. Returns the host names and certificates in them.
sub served_by { return map({ $_->{host} // "*" } @{ $_[0]{rules} // [] }), map { $_->{secretName} // () } @{ $_[0]{tls} // [] } }
sub is_ours {
  my ($object, $field) = @_;
  return grep { $_->{manager} eq $ARGV[0] && $_->{fieldsV1}{"f:spec"}{"f:$field"} } @{ $object->{metadata}{managedFields} // [] };
}
# We set no field of a namespace, so it may be managed by anybody.
for my $live (grep { $_->{kind} ne "Namespace" } @{ $lists[0] }) {
  my ($name, $owner) = (name_of($live), owner_of($live));
  stop("$name is managed by $owner.", "Change it there, or release it from there first.") if $owner ne "";
  if ($live->{kind} eq "Ingress") {
    my %theirs = map { $_ => $live->{spec}{$_} } grep { !is_ours($live, $_) } qw(rules tls);
    my $lost = join ", ", missing_from([served_by($wanted{$name}{spec})], served_by(\%theirs));
    stop("$name would lose host names or certificates that KeyBuzz did not set: $lost.", "Move them to an Ingress of their own, then try again.")
      if $lost ne "";
  }
  my ($ours) = @{ $wanted{$name}{spec}{template}{spec}{containers} // [] } or next;
  my $containers = $live->{spec}{template}{spec}{containers};
  my ($theirs) = grep { $_->{name} eq $ours->{name} } @$containers;
  stop("$name has no container named $ours->{name}, so ours would run beside " . join(", ", names_of($containers)) . ".",
    "Rename its container to $ours->{name}, then try again.") unless $theirs;
  # A Service finds its pods by the name of their port, also the old ones during a rollout and after a rollback.
  my ($port) = missing_from([names_of($theirs->{ports})], names_of($ours->{ports}));
  stop("$name has no port named $port, so its pods would stop getting requests.", "Name its port $port, then try again.")
    if defined $port && $live->{kind} eq "Deployment";
}
'

# Gets the objects before and after an apply, and prints the fields that differ. Values that often hold other people's secrets are
# compared, but never shown.
# shellcheck disable=SC2016 # perl's own variables
OBJECTS_DIFF='
my $unchanging = qr/\A\.(?:status|kind|apiVersion|metadata\.(?:managedFields|generation|resourceVersion|uid|creationTimestamp))\z/;
my $private = qr/\.(?:env|args|command|httpHeaders)\[|\.annotations\.(?!keybuzz\.io\/)/;
sub fields_of {
  my ($value, $path) = @_;
  return () if !defined $value || $path =~ $unchanging;
  return ($path => $value) unless ref $value;
  return map { fields_of($value->{$_}, "$path.$_") } keys %$value if ref $value eq "HASH";
  my %named = map { ref eq "HASH" && defined $_->{name} ? ($_->{name} => $_) : () } @$value;
  return map { fields_of($named{$_}, "$path\[$_]") } keys %named if keys %named == @$value;
  return map { fields_of($value->[$_], "$path\[$_]") } 0 .. $#$value;
}
my %live = map { name_of($_) => $_ } @{ $lists[0] };
for my $object (@{ $lists[1] }) {
  my %old = fields_of($live{ name_of($object) }, "");
  my %new = fields_of($object, "");
  my %all = (%old, %new);
  my @changed = grep { !exists $old{$_} || !exists $new{$_} || $old{$_} ne $new{$_} } sort keys %all;
  print " ", name_of($object), "\n" if @changed;
  for my $path (@changed) {
    for (["-", $old{$path}], ["+", $new{$path}]) {
      my ($sign, $value) = @$_;
      next unless defined $value;
      $value = "<hidden>" if $path =~ $private || $object->{kind} eq "Secret" && $path =~ /\A\.data/;
      print "$sign" . substr($path, 1) =~ s/\s/_/gr . ": " . substr($value, 0, 300) =~ s/\s/ /gr, "\n";
    }
  }
}
'

server_side_apply() { kube apply --server-side --force-conflicts --field-manager="$FIELD_MANAGER" -f - "$@"; }

fail_to_compare() { fail "Could not compare $1 with its desired state." "See the log for the cause, or run status k3s."; }

# manifest_differs <name> <namespace> <manifest>: sets LIVE_OBJECTS and MANIFEST_DIFFERENCE; 1: there is none. Refuses objects
# that others manage.
manifest_differs() {
  local foreign merged
  LIVE_OBJECTS=$(printf '%s' "$3" | kube get -f - --ignore-not-found --show-managed-fields -o json) || fail_to_compare "$1"
  foreign=$(printf '%s\x1e%s' "$LIVE_OBJECTS" "$3" | read_json "$OBJECTS_READER$FOREIGN_OBJECT" "$FIELD_MANAGER") || fail_to_compare "$1"
  if [[ -n $foreign ]]; then refuse "${foreign%$'\n'*}" "${foreign##*$'\n'}"; fi
  # The API can't compare objects in a namespace that does not exist yet.
  if ! api_get "/api/v1/namespaces/$2" >/dev/null; then return 0; fi
  merged=$(printf '%s' "$3" | server_side_apply --dry-run=server -o json) || fail_to_compare "$1"
  MANIFEST_DIFFERENCE=$(printf '%s\x1e%s' "$LIVE_OBJECTS" "$merged" | read_json "$OBJECTS_READER$OBJECTS_DIFF") || fail_to_compare "$1"
  [[ -n $MANIFEST_DIFFERENCE ]]
}

was_applied_by_hand() { [[ $LIVE_OBJECTS == *"\"$LAST_APPLIED\""* ]]; }

# plan_manifest <name> <namespace> <manifest, a List in JSON> [<the text that its hash is of>]: prints the change; returns 1 when
# there is none. A preview without a ready API predicts that everything changes.
plan_manifest() {
  LIVE_OBJECTS='' MANIFEST_DIFFERENCE=''
  if { applying || api_ready "$ADDRESS"; } && ! manifest_differs "$1" "$2" "$3"; then return 1; fi
  change manifest "$1" "sha256:$(printf '%s' "${4:-$3}" | sha256sum | cut -d ' ' -f 1)"
  if was_applied_by_hand; then MANIFEST_DIFFERENCE="-annotation $LAST_APPLIED"$'\n'$MANIFEST_DIFFERENCE; fi
  redact "$MANIFEST_DIFFERENCE" | print_diff
}

# apply_manifest <name> <manifest>: after plan_manifest.
apply_manifest() {
  if was_applied_by_hand && ! printf '%s' "$LIVE_OBJECTS" | kube annotate -f - "$LAST_APPLIED-"; then
    fail "Could not apply $1." "See the log for the cause."
  fi
  if ! printf '%s' "$2" | server_side_apply; then fail "Could not apply $1." "See the log for the cause."; fi
}

# ensure_manifest <arguments of plan_manifest>
ensure_manifest() { if plan_manifest "$@" && applying; then apply_manifest "$1" "$3"; fi; }
