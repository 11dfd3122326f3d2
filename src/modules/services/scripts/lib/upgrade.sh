# shellcheck shell=bash
# needs: system.sh preflight.sh python.sh packages.py
#
# Purpose: choose, download and install the packages of an update, without letting them restart their services.
# Inputs: PACKAGES, APPROVED.

POLICY=/usr/sbin/policy-rc.d
# `<name> <old> to <new>`, or `<name> new <version>` for a new dependency.
UPDATES=()
# `<name>=<version>` of the former. Naming the latter would keep apt from ever removing them, as it does with old kernels.
UPGRADES=()

# remark <text>: something that the update leaves undone.
remark() { check remark warn - "$1"; }

require_sound_dpkg() {
  wait_for_apt 60
  if dpkg_is_unfinished && apt_is_idle; then
    refuse "dpkg did not finish an earlier installation." "Run dpkg --configure -a on the host, then try again."
  fi
}

# choose_updates: refreshes the package lists, and sets UPDATES.
choose_updates() {
  local lines kind name detail
  local -a others=()
  if ! when_apt_is_idle update_package_lists --error-on=any; then
    refuse "apt-get update failed: $APT_ERROR." "Check the host's network and its apt sources, then try again."
  fi
  lines=$(run_python packages.choose "$PACKAGES")
  while read -r kind name detail; do
    case $kind in
      update) UPDATES+=("$name $detail") ;;
      left-out) remark "$name is left out: $detail" ;;
      other) others+=("$name") ;;
      *) ;;
    esac
  done <<<"$lines"
  if ((${#others[@]} > 0)); then remark "Updates without a security fix need --all-packages"; fi
}

# read_approved_updates: sets UPDATES and UPGRADES to what is left of the approved ones. Refuses if apt would install others.
read_approved_updates() {
  local line kind name detail allowed=$'\n' fix='Run the update again for a new plan.'
  for line in "${APPROVED[@]}"; do
    read -r kind name detail <<<"$line"
    if [[ $kind != update ]] || dpkg --compare-versions "$(package_version "$name")" ge "${detail##* }"; then continue; fi
    UPDATES+=("$name $detail")
    allowed+="+$name ${detail##* }"$'\n'
    if [[ $detail != new* ]]; then UPGRADES+=("$name=${detail##* }"); fi
  done
  if ((${#UPGRADES[@]} == 0)); then return 0; fi
  if ! simulate_install --no-remove "${UPGRADES[@]}"; then refuse "Can't install the approved versions: $APT_ERROR." "$fix"; fi
  for line in "${APT_DIFF[@]}"; do
    if [[ $line == +* && $allowed != *$'\n'"$line"$'\n'* ]]; then refuse "The update now needs ${line#+}, which was not approved." "$fix"; fi
  done
}

print_updates() {
  local update
  for update in "${UPDATES[@]}"; do change update "${update%% *}" "${update#* }"; done
}

# Refuses an installation that is known to fail, or to cost a cluster its node.
require_installable() {
  local names=" ${UPDATES[*]%% *} " initramfs
  if ((${#UPDATES[@]} == 0)); then return 0; fi
  require_space /usr 500
  # Many packages rebuild the initramfs, beside the old one.
  initramfs=$(number "$(du -m /boot/initrd.img-* 2>/dev/null | sort -n | tail -n 1 | cut -f 1)") || initramfs=0
  if [[ $names == *' linux-image-'* ]]; then require_space /boot "$((2 * initramfs + 30))"; else require_space /boot "$initramfs"; fi
  if [[ $names == *' rabbitmq-server '* ]] && grep -qsxE '[A-Z]{20}' /var/lib/rabbitmq/.erlang.cookie; then
    refuse "The package rabbitmq-server would replace the weak Erlang cookie, and the node could not rejoin." \
      "Give all nodes a longer cookie, or put the package on hold."
  fi
}

# apt_upgrade <what failed, if it does> <fix> [<option>...]: also names the configuration files that it keeps.
apt_upgrade() {
  local output status=0 file
  if ((${#UPGRADES[@]} == 0)); then return 0; fi
  wait_for_apt
  # Without --mark-auto, the apt of Debian 12 marks each updated dependency as installed by hand.
  output=$(KEYBUZZ_UPDATE=yes when_apt_is_idle apt-get "${APT_INSTALL[@]}" --no-remove --mark-auto "${@:3}" "${UPGRADES[@]}" 2>&1) || status=$?
  show_reply "$output"
  while read -r file; do
    remark "$file was kept; the package's new version is $file.dpkg-dist"
  done < <(sed -n "s/^Configuration file '\([^']*\)'\$/\1/p" <<<"$output")
  if ((status != 0)); then fail "$1: $(sed -n '/^E: /{s///;s/\.$//;p;q}' <<<"$output")." "$2"; fi
}

# It only affects our own apt, so it is harmless if a power failure leaves it behind.
print_policy() {
  cat <<'END'
#!/bin/sh
# Written by keybuzz for an update, which restarts the services itself.
[ -z "$KEYBUZZ_UPDATE" ] || exit 101
[ ! -x "$0.before-keybuzz" ] || exec "$0.before-keybuzz" "$@"
END
}

restore_policy() {
  if grep -qs '^# Written by keybuzz' "$POLICY"; then rm -- "$POLICY"; fi
  if [[ -e $POLICY.before-keybuzz || -L $POLICY.before-keybuzz ]]; then mv -T -- "$POLICY.before-keybuzz" "$POLICY"; fi
}

install_updates() {
  restore_policy
  if [[ -e $POLICY || -L $POLICY ]]; then mv -T -- "$POLICY" "$POLICY.before-keybuzz"; fi
  print_policy >"$POLICY"
  chmod 0755 "$POLICY"
  apt_upgrade "The installation failed" "See the log for the cause, then run dpkg --configure -a on the host."
  restore_policy
  print_updates
}
