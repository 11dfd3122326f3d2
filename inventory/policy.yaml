# Who may do and approve what. Reloaded when it changes; if it is invalid, the previous version still applies and an alert tells you.
# Everything is forbidden unless a rule allows it. inventory/README.md explains each field.

# Slack workspaces whose members may use KeyBuzz. Empty: only the one where the app is installed.
slackTeams: []

roles:
  admin:
    summary: Manages everything, including data
  operator:
    summary: Runs the platform day to day
  reader:
    summary: Reads only

people:
  olga:
    name: Olga Petit
    slack: [U0OLGA0001]
    logins: [olga]
    roles: [admin, operator]
  marc:
    name: Marc Lefèvre
    slack: [U0MARC0001]
    logins: [marc]
    roles: [admin, operator]
  ines:
    name: Inès Moreau
    slack: [U0INES0001]
    logins: [ines]
    roles: [admin]
  tom:
    name: Tom Girard
    slack: [U0TOM00001]
    logins: [tom]
    roles: [operator]
  nora:
    name: Nora Benali
    slack: [U0NORA0001]
    roles: [reader]

rules:
  # Everyone listed above can read.
  - who: [everyone]
    verbs: [status, services, inventory, plan, runs, logs, alerts, audit, totp]
  # Day-to-day work on all modules.
  - who: [operator]
    verbs:
      [
        deploy,
        release,
        rollback,
        validate,
        backup,
        restore,
        repair,
        failover,
        restart,
        lock,
        unlock,
        ack,
        silence,
        unsilence,
        freeze,
        unfreeze,
      ]
  # Work that can lose data or redundancy, or that decides which hosts to trust (enroll). unlock --force belongs here:
  # if the previous holder is still running, two runs can change the same cluster.
  - who: [admin]
    verbs:
      [
        enroll,
        adopt,
        restart,
        update,
        reboot,
        reboot --hard,
        drill,
        migrate,
        remove,
        lock,
        unlock,
        unlock --force,
        ack,
        silence,
        unsilence,
        freeze,
        unfreeze,
      ]

approvals:
  none: { approvals: 0 }
  safe: { approvals: 0 }
  disruptive: { approvals: 1, by: [operator, admin], expiresAfter: 1h }
  destructive: { approvals: 2, by: [admin], expiresAfter: 1h }
  # The first matching override replaces the line above.
  overrides:
    - { risk: disruptive, modules: [redis], verbs: [drill], approvals: 1, by: [admin], expiresAfter: 30m }

# After this time without an acknowledgement, an alert mentions everyone who may acknowledge it. For fewer: onCall: [olga]
alerts: { escalateAfter: 15m }

# Change freezes: no change can start during these times.
freeze:
  zone: Europe/Paris
  weekly: [] # - { name: Friday afternoon, days: [fri], from: '16:00' }
  dated: [] # - { name: Christmas, from: 2026-12-24T00:00, to: 2026-12-27T08:00 }

# Who may run commands without approval in an emergency, even during a freeze (--break-glass <reason>). Someone else reviews them.
breakGlass: { by: [admin], upTo: disruptive }

# What also needs a one-time code: approvals of these risks, and --break-glass. resetBy: who may reset the codes of others.
# Set risks to [destructive] once KEYBUZZ_TOTP_KEY is set and everyone has run `keybuzz totp enroll`. Before that, nobody could approve a removal.
totp: { risks: [], breakGlass: true, resetBy: [admin] }
