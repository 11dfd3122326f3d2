import { describe, expect, it } from '@jest/globals';
import { loadFunctions, runShell } from '../shell.ts';

const FUNCTIONS = loadFunctions('proxysql/deploy-account.sh');

describe('the monitoring user while MariaDB does not answer', () => {
  const run = (mode: 'check' | 'apply') =>
    runShell(`${FUNCTIONS}\nask_root() { return 1; }\nmain`, {
      mode,
      inputs: { DATABASE: 'erpnext', NETWORK: '10.0.0.0/255.255.0.0' },
      secrets: { MONITOR_PASSWORD: 'secret' },
      needs: [
        'lib.sh',
        'preflight.sh',
        'services.sh',
        'mariadb/mariadb.sh',
        'proxysql/proxysql.sh',
        'mariadb/accounts.sh',
      ],
    });

  it('is predicted in a preview, since the same run may deploy MariaDB first', async () => {
    const { exitCode, changes } = await run('check');
    expect([exitCode, changes]).toEqual([0, ['account keybuzz_monitor predicted']]);
  });

  it('can’t be created', async () => {
    const { exitCode, facts } = await run('apply');
    expect([exitCode, facts.reason]).toEqual([1, "Root can't log in to MariaDB on this host."]);
  });
});
