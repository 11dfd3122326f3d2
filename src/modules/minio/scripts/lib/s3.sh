# shellcheck shell=bash
# Purpose: signed S3 requests (Signature Version 4) with curl.

# Timeout of a request.
S3_SECONDS=5
EMPTY_HASH=e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855

hash_file() { sha256sum -- "$1" | cut -d ' ' -f 1; }

# require_s3_user: an adopted MinIO has ADOPTED_USER, ours has ROOT_USER. That name is a secret too: it is all that MinIO's known
# holes need to write.
require_s3_user() {
  if [[ -z $(s3_user) ]]; then refuse "ROOT_USER is missing in the credentials file of the module." "Add it, then try again."; fi
}

s3_user() { printf '%s' "${ADOPTED_USER:-$ROOT_USER}"; }

# s3_login: curl's configuration with user and password.
s3_login() {
  local login
  login=$(s3_user):$ROOT_PASSWORD
  login=${login//\\/\\\\}
  printf 'user = "%s"\n' "${login//\"/\\\"}"
}

# s3_prepare: sets S3_DIRECTORY, once. A subshell would not remove it.
s3_prepare() {
  if [[ -n ${S3_DIRECTORY:-} ]]; then return 0; fi
  scratch_directory
  S3_DIRECTORY=$SCRATCH_DIRECTORY
}

# s3_ask <host:port> <method> <path> [<file to send>]: sets CODE, the HTTP status (000: no answer), and S3_STATE (answers, stopped,
# silent, wrong-password, unavailable, refuses, no-client). The response body is in $S3_DIRECTORY/answer.
s3_ask() {
  local hash=$EMPTY_HASH status=0
  local -a send=()
  if ! command -v curl >/dev/null; then CODE=000 S3_STATE=no-client && return 0; fi
  s3_prepare
  if (($# > 3)); then
    hash=$(hash_file "$4")
    send=(--data-binary "@$4" -H 'Content-Type: application/octet-stream')
  fi
  : >"$S3_DIRECTORY/answer"
  # Never remove a header with -H: curl 7.88 would still sign it.
  CODE=$(s3_login | curl -q -s -K - --noproxy '*' --connect-timeout 2 --max-time "$S3_SECONDS" \
    --aws-sigv4 aws:amz:us-east-1:s3 -H "x-amz-content-sha256: $hash" \
    -X "$2" "${send[@]}" -o "$S3_DIRECTORY/answer" -w '%{http_code}' -- "http://$1$3") || status=$?
  # shellcheck disable=SC2034 # used by the scripts that need this file
  case $status:$CODE in
    0:2?? | 0:404 | 0:409) S3_STATE=answers ;;
    0:403) S3_STATE=wrong-password ;;
    0:503) S3_STATE=unavailable ;;
    0:*) S3_STATE=refuses ;;
    7:*) S3_STATE=stopped ;;
    *) S3_STATE=silent ;;
  esac
}

# s3_unsigned <host:port>: prints the HTTP status of an unsigned request; nothing without an answer.
s3_unsigned() {
  local code
  code=$(curl -q -s --noproxy '*' --connect-timeout 2 --max-time "$S3_SECONDS" -o /dev/null -w '%{http_code}' -- "http://$1/") || return 0
  printf '%s' "$code"
}

# s3_error: the last response's S3 error code, or its HTTP status.
s3_error() {
  local code
  code=$(sed -nE 's/.*(<Code>|"Code":")([A-Za-z]+).*/\2/p' "$S3_DIRECTORY/answer" 2>/dev/null | head -n 1)
  printf '%s' "${code:-HTTP $CODE}"
}

# s3_expect <purpose> <host:port> <method> <path> [<file to send>]: fails unless the answer is 2xx.
s3_expect() {
  s3_ask "${@:2}"
  if [[ $CODE != 2* ]]; then fail "Could not $1 through $2: $(s3_error)." "See the checks live, quorum and entry of minio."; fi
}
