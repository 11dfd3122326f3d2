import type { CheckSpec } from '../contract/checks.ts';

/** Percent of a file system, or of its inodes, above which a check warns and fails. */
export const DISK_WARN = 85;
export const DISK_MAX = 95;

/** Largest offset of a clock, ms. */
export const CLOCK_OFFSET_MAX = 500;

/** Most days that a security update may wait, and the largest age of package lists. */
export const UPDATES_DAYS_MAX = 7;

const PLATFORM = "the platform's document, module 2";

/** The module's checks; `assessBase` returns their results in this order. */
export const CHECKS: readonly CheckSpec[] = [
  {
    id: 'services',
    title: 'Base services are running',
    failure: 'Docker, fail2ban or auditd is not running',
    criterion: 'Docker responds and logs to json-file with our limits, fail2ban and auditd are active',
    source: `${PLATFORM}; docs.docker.com, JSON File logging driver: options count for new containers after a restart`,
  },
  {
    id: 'swap',
    title: 'Swap is off',
    failure: 'Swap is on',
    criterion: 'neither /proc/swaps nor /etc/fstab has any swap',
    source: `${PLATFORM}; kernel.org, proc(5): /proc/swaps`,
  },
  {
    id: 'firewall',
    title: 'Firewall is on with all rules',
    failure: 'The firewall is off or lacks rules',
    criterion:
      "UFW is on, drops incoming packets by default (IPv6 too) and has every rule of the host's role, unblocked",
    source: `${PLATFORM}; iptables(8): -S, -C`,
  },
  {
    id: 'sshd',
    title: 'SSH settings are correct',
    failure: 'SSH settings are wrong',
    criterion:
      'sshd -T shows our settings for our own connection; with settings that sshd has not loaded yet, a trial login works',
    source: `${PLATFORM}; sshd(8): -T`,
  },
  {
    id: 'resolver',
    title: 'DNS works',
    failure: 'DNS does not work',
    criterion: 'systemd-resolved is in use, has the DNS servers of platform.yaml and resolves the domain',
    source: `${PLATFORM}; resolvectl(1): query`,
  },
  {
    id: 'clock',
    title: 'Clocks are synchronised',
    failure: 'A clock is not synchronised',
    criterion: `NTP is synchronised and the clock at most ${CLOCK_OFFSET_MAX} ms off; another time zone is a warning`,
    source: `${PLATFORM}; timedatectl(1): NTPSynchronized`,
    isCause: true,
  },
  {
    id: 'sysctl',
    title: 'Kernel settings are correct',
    failure: 'Kernel settings are wrong',
    criterion: '/proc/sys has our values and those of platform.yaml',
    source: `${PLATFORM}; sysctl(8)`,
  },
  {
    id: 'reboot',
    title: 'No reboot pending',
    failure: 'A reboot is pending',
    criterion: 'no package requires a reboot and the newest kernel is running; otherwise a warning',
    source: `${PLATFORM}; Debian policy: /run/reboot-required`,
  },
  {
    id: 'disk',
    title: 'Enough disk space',
    failure: 'A disk is almost full or read-only',
    criterion: `Docker's volume is mounted, and no file system has become read-only or uses more than ${DISK_MAX}% of its space or inodes; above ${DISK_WARN}% is a warning`,
    source: `${PLATFORM}; df(1)`,
    isCause: true,
  },
  {
    id: 'updates',
    title: 'Security updates are installed',
    failure: 'Security updates are missing',
    criterion: `none waits for more than ${UPDATES_DAYS_MAX} days or for a module to install it; otherwise a warning`,
    source: `${PLATFORM}; wiki.debian.org, UnattendedUpgrades`,
  },
];
