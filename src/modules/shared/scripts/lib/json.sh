# shellcheck shell=bash
# Purpose: parse JSON in small perl programs: perl-base has no module for it.

# decode(text): returns numbers and strings as they are, true and false as 1 and 0, null as undef, arrays and objects as
# references; dies when the JSON is not valid. Strings are bytes.
# shellcheck disable=SC2016,SC2034 # perl's own variables; used by other files
JSON_LIBRARY='
sub decode {
  my ($text) = @_;
  my $value = json_value(\$text);
  $text =~ /\G\s*\z/gc or die "more than one JSON value\n";
  return $value;
}
sub json_value {
  my ($text) = @_;
  return json_string($text) if $$text =~ /\G\s*"/gc;
  return $1 if $$text =~ /\G\s*(-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?)/gc;
  return $1 eq "true" ? 1 : $1 eq "false" ? 0 : undef if $$text =~ /\G\s*(true|false|null)/gc;
  if ($$text =~ /\G\s*\[/gc) {
    my @list;
    until ($$text =~ /\G\s*\]/gc) {
      push @list, json_value($text);
      $$text =~ /\G\s*,/gc or $$text =~ /\G(?=\s*\])/gc or die "unclosed JSON list\n";
    }
    return \@list;
  }
  die "invalid JSON\n" unless $$text =~ /\G\s*\{/gc;
  my %fields;
  until ($$text =~ /\G\s*\}/gc) {
    $$text =~ /\G\s*"/gc or die "JSON object with a missing name\n";
    my $name = json_string($text);
    $$text =~ /\G\s*:/gc or die "JSON name without a value\n";
    $fields{$name} = json_value($text);
    $$text =~ /\G\s*,/gc or $$text =~ /\G(?=\s*\})/gc or die "unclosed JSON object\n";
  }
  return \%fields;
}
sub json_string {
  my ($text) = @_;
  my %escapes = (n => "\n", t => "\t", r => "\r", b => "\b", f => "\f");
  my $string = "";
  until ($$text =~ /\G"/gc) {
    if ($$text =~ /\G([^"\\]+)/gc) { $string .= $1 }
    elsif ($$text =~ /\G\\u([0-9a-fA-F]{4})/gc) { my $char = chr hex $1; utf8::encode($char); $string .= $char }
    elsif ($$text =~ /\G\\(.)/gcs) { $string .= $escapes{$1} // $1 }
    else { die "unclosed JSON string\n" }
  }
  return $string;
}
'

# read_json <program> [<argument>...]: runs a perl program that can call decode; the JSON is on its stdin.
read_json() { perl -e "$PERL_LIBRARY$JSON_LIBRARY$1" -- "${@:2}"; }
