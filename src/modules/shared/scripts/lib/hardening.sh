# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# Purpose: the restrictions that all installed units of backups share. Each unit adds its capabilities and writable paths.

HARDENING=(
  NoNewPrivileges=yes ProtectSystem=strict PrivateTmp=yes PrivateDevices=yes PrivateIPC=yes ProtectProc=invisible ProtectClock=yes
  ProtectControlGroups=yes ProtectHostname=yes ProtectKernelLogs=yes ProtectKernelModules=yes ProtectKernelTunables=yes
  LockPersonality=yes RestrictRealtime=yes SystemCallArchitectures=native SystemCallErrorNumber=EPERM
)
