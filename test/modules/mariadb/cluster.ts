import type { Inventory } from '../../../src/inventory/index.ts';
import type { CheckResult, HostReport } from '../../../src/modules/contract/checks.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { type Fault, faultyAnswers, silentReports, keepOwnResults } from '../answers.ts';
import { inventoryWith, type HostChange } from '../hosts.ts';

export const SERVERS = { 'maria-01': '10.0.0.170', 'maria-02': '10.0.0.171', 'maria-03': '10.0.0.172' };

/** The cluster's id in these tests. */
export const UUID = '5f1a2b3c-cc47-11f0-9d3a-0a1b2c3d4e5f';

/** Three nodes, a similar host, and the orchestrator. */
export function buildInventory(change?: HostChange): Inventory {
  const groups = [
    { role: 'db', subrole: 'mariadb', addresses: SERVERS },
    { role: 'db', subrole: 'postgres', stack: 'postgres-standalone', addresses: { 'temporal-db-01': '10.0.0.129' } },
  ];
  return inventoryWith(groups, change);
}

/** The answers of a healthy cluster, recorded from three hosts with MariaDB 11.8.9 and Galera 26.4.23. */
export function healthy(): HostReport[] {
  return Object.keys(SERVERS).map((host, index): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: {
      mariadb: 'answers',
      'mariadb.wsrep_cluster_status': 'Primary',
      'mariadb.wsrep_incoming_addresses':
        '10.0.0.170,127.0.0.1:3306,10.0.0.171,127.0.0.1:3306,10.0.0.172,127.0.0.1:3306',
      'mariadb.wsrep_cluster_conf_id': '3',
      'mariadb.wsrep_cluster_state_uuid': UUID,
      'mariadb.wsrep_on': 'ON',
      'mariadb.wsrep_ready': 'ON',
      'mariadb.wsrep_connected': 'ON',
      'mariadb.wsrep_local_state': '4',
      'mariadb.wsrep_local_index': String(index),
      'mariadb.queue': '0',
      'mariadb.wsrep_local_cert_failures': '0',
      'mariadb.wsrep_replicated': '412',
      'mariadb.wsrep_replicated_bytes': '120345',
      'mariadb.wsrep_received_bytes': '80211',
      'mariadb.wsrep_desync': 'OFF',
      'mariadb.wsrep_desync_count': '0',
      'mariadb.wsrep_reject_queries': 'NONE',
      'mariadb.wsrep_last_committed': '1204',
      'mariadb.wsrep_cluster_name': 'keybuzz-galera',
      'mariadb.read_only': 'OFF',
      'mariadb.binlog_format': 'ROW',
      'mariadb.innodb_autoinc_lock_mode': '2',
      'mariadb.version': '11.8.9-MariaDB-0+deb13u1',
      'mariadb.gcache-bytes': '1073741824',
      'mariadb.uptime': '3600',
      'mariadb.threads_connected': '4',
      'mariadb.max_connections': '500',
      'mariadb.paused-percent': '0',
      'mariadb.databases': '1',
      'mariadb.caught-up': 'yes',
      'mariadb.all-tables': 'yes',
      'mariadb.bootstrap-setting': 'none',
      'disk.used': '28',
    },
  }));
}

/** The healthy answers with other facts; `''` removes a fact. */
export function withFaults(...faults: Fault[]): HostReport[] {
  return faultyAnswers(healthy(), faults);
}

/** The healthy answers, with these hosts unreachable. */
export function withSilence(...hosts: string[]): HostReport[] {
  return silentReports(healthy(), hosts);
}

/** Stopped nodes. Each position is `none` or the last write's number; a trailing `*` means `safe_to_bootstrap`. */
export function stopped(...positions: string[]): HostReport[] {
  return Object.keys(SERVERS).map((host, index): HostReport => {
    const text = positions[index] ?? '';
    const seqno = text.replace('*', '');
    const position = /^-?\d+$/.test(seqno) ? `${UUID}:${seqno}` : seqno;
    return {
      host,
      outcome: 'ok',
      checks: [],
      reason: '',
      facts: {
        mariadb: 'stopped',
        'mariadb.position': position,
        'mariadb.last-write': position.includes(':') || position === 'none' ? position : 'unknown',
        'mariadb.safe-to-bootstrap': text.endsWith('*') ? '1' : '0',
        'mariadb.bootstrap-setting': 'none',
        'disk.used': '28',
      },
    };
  });
}

export function assessAnswers(answers: HostReport[]): CheckResult[] {
  return keepOwnResults(mariadb.assess(buildInventory(), answers));
}

/** The checks that don't pass, as `check: answer`. */
export function notPassing(answers: HostReport[]): string[] {
  return assessAnswers(answers)
    .filter((result) => result.answer !== 'pass')
    .map((result) => `${result.check}: ${result.answer}`);
}
