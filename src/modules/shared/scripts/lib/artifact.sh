# shellcheck shell=bash
# Purpose: download a program that no package repository has, and install it only if its hash matches.
# Inputs: DOWNLOAD_URL, DOWNLOAD_VERSION, DOWNLOAD_SHA256.
# Changes: the file, printed as `::change artifact`; packages curl and ca-certificates where they are missing.

# Timeout for one file, including retries, s.
ARTIFACT_SECONDS=600
# Give up when the mirror sends less than 1024 bytes a second for 30 s.
ARTIFACT_SLOW=(--speed-limit 1024 --speed-time 30)

# is_artifact <path> <sha256>
is_artifact() { [[ -f $1 ]] && printf '%s  %s\n' "$2" "$1" | sha256sum --check --status 2>/dev/null; }

# require_artifact <name>: refuses when platform.yaml lacks its address, version or hash.
require_artifact() {
  if [[ -z $DOWNLOAD_VERSION || ! $DOWNLOAD_SHA256 =~ ^[0-9a-f]{64}$ ]]; then
    refuse "The version or SHA-256 of $1 is missing (version ${DOWNLOAD_VERSION:-none}, SHA-256 ${DOWNLOAD_SHA256:-none})." \
      "Enter version, sha256 and path of $1 under downloads.pins in platform.yaml."
  fi
  if [[ ! $DOWNLOAD_URL =~ ^https?://[^[:space:]]+$ ]]; then
    refuse "There is no download address for $1 $DOWNLOAD_VERSION (SHA-256 $DOWNLOAD_SHA256)." \
      "Put the file on a web server, and enter its address as downloads.base in platform.yaml."
  fi
}

# curl_problem <exit code of curl> <HTTP status>: prints it in words.
curl_problem() {
  case $1 in
    6) printf 'unknown host name' ;;
    7) printf 'connection refused' ;;
    22) printf 'HTTP %s' "$2" ;;
    23) printf 'the file could not be written, the disk may be full' ;;
    28) printf 'timeout' ;;
    35 | 60) printf 'invalid TLS certificate' ;;
    *) printf 'curl failed with exit code %s' "$1" ;;
  esac
}

# fetch_artifact <name> <destination>: replaces the existing file atomically, and only once the new one is complete and
# has the right hash.
fetch_artifact() {
  local name=$1 destination=$2 temporary found status=0 code
  local address=$DOWNLOAD_URL version=$DOWNLOAD_VERSION hash=$DOWNLOAD_SHA256
  if is_artifact "$destination" "$hash"; then
    ensure_mode "$destination" 0755 root:root
    return 0
  fi
  require_artifact "$name"
  if ! command -v curl >/dev/null || [[ $address == https://* ]]; then ensure_packages curl ca-certificates; fi
  change artifact "$destination" "$version sha256:$hash"
  if ! applying; then return 0; fi
  mkdir -p -- "${destination%/*}"
  temporary=$(mktemp -- "${destination%/*}/.${destination##*/}.XXXXXXXX")
  SCRATCH+=("$temporary")
  code=$(curl -fsSL --proto '=https,http' --connect-timeout 10 --retry 3 --retry-max-time "$ARTIFACT_SECONDS" \
    --max-time "$ARTIFACT_SECONDS" "${ARTIFACT_SLOW[@]}" -w '%{http_code}' -o "$temporary" -- "$address") || status=$?
  if ((status != 0)); then
    fail "Could not download $name $version from $address: $(curl_problem "$status" "$code")." \
      "Check the web server, or set downloads.base in platform.yaml to one that has a copy. Then try again. The installed version was kept."
  fi
  if ! is_artifact "$temporary" "$hash"; then
    found=$(sha256sum -- "$temporary")
    fail "The file at $address is not $name $version: its SHA-256 is ${found%% *}, not $hash." \
      "Put the right file on the web server. Change the SHA-256 only if you know who made the new file."
  fi
  chown -- root:root "$temporary"
  chmod -- 0755 "$temporary"
  sync -- "$temporary"
  mv -f -- "$temporary" "$destination"
}
