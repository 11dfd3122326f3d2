#!/usr/bin/env bash
# needs: lib.sh postgresql.sh promotion.sh
#
# Purpose: promote this host's node if the primary's host is lost and this node has most of its writes.
# Inputs: LOST (the name of the lost node, which is among SERVERS).
# Secrets: PATRONI_PASSWORD
# Changes: asks Patroni to fail over to this host's node, which becomes the primary.

# The lost primary's lock lasts for ttl after it was last renewed.
TAKEOVER_SECONDS=90

report_primary() {
  local text="${PRIMARY_NAME:-$PRIMARY} is the primary, $LOST is off. To bring it back as a replica: reboot $LOST --hard"
  fact new-leader "$PRIMARY"
  check promotion pass "$1" "$text"
  if [[ $(patroni_field "$ADDRESS" /cluster pause) == true ]]; then
    check patroni-may-act warn paused "Patroni is paused: run patronictl -c $PATRONI_FILE resume before you start $LOST again"
  fi
}

main() {
  local start reply code
  find_others
  if find_other_primary; then
    if ! applying; then
      refuse "Patroni has already promoted $PRIMARY_NAME, so no emergency failover is needed." \
        "If $LOST is off, start it with reboot $LOST --hard, then check status postgresql."
    fi
    report_primary 0s
    return 0
  fi
  refuse_if_alive "$LOST" "$LOST_ADDRESS"
  choose_replica
  if [[ $CHOSEN != "$ADDRESS" ]]; then return 0; fi
  change primary postgresql "promoted at $CHOSEN_LSN, $CHOSEN_BEHIND bytes behind: $CHOSEN_LOSS"
  printf '| %s\n' "$HOST has the writes of $LOST up to $CHOSEN_LSN, $CHOSEN_BEHIND bytes less than $LOST last reported." "$CHOSEN_WHY"
  if ! applying; then return 0; fi
  read -r start _ </proc/uptime
  reply=$(HTTP_SECONDS=60 ask_patroni "$ADDRESS" POST /failover <<<"$(json_object candidate "$CHOSEN_NAME")") || reply=none
  code=${reply%%$'\n'*}
  # A 4xx is final. After any other answer Patroni may still promote, so wait for it.
  if [[ $code == 4?? ]]; then
    fail "Patroni refused to promote $CHOSEN_NAME: ${reply//$'\n'/ }" \
      "See status postgresql, and check that PATRONI_PASSWORD is the cluster's password."
  fi
  if ! wait_for "$TAKEOVER_SECONDS" find_other_primary; then
    fail "Patroni has not promoted $CHOSEN_NAME within $TAKEOVER_SECONDS s (its response: ${reply//$'\n'/ })." \
      "It may still do so: check status postgresql, then resume the run. See also journalctl -u $PATRONI_UNIT on $HOST."
  fi
  report_primary "$(seconds_since "$start")s"
}

main "$@" </dev/null
