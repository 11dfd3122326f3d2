import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { describeWithSshd, newOpenSshKey } from '../../ssh/sshd.ts';
import { runShell, type Ran } from '../shell.ts';

const NEEDS = ['lib.sh', 'base/confirm-or-revert.sh', 'base/sshd.sh', 'base/host.sh'];

describeWithSshd("sshd's settings for root from 10.0.0.250 to 10.0.0.123:2222", () => {
  let directory: string;

  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'keybuzz-base-sshd-'));
    newOpenSshKey(directory, 'key');
    if (userInfo().uid === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });
  });
  afterAll(() => {
    rmSync(directory, { recursive: true });
  });

  function run(call: string, config: string, include = `${directory}/sshd_config.d`): Promise<Ran> {
    const text = `Include ${include}/*.conf\nHostKey ${directory}/key\nPort 2222\n${config}\n`;
    writeFileSync(join(directory, 'sshd_config'), text);
    const body = `
      getent() { echo 10.0.0.250 install.keybuzz.io; }
      SSHD_DIRECTORY=${directory} SSH_CONNECTION='10.0.0.250 40000 10.0.0.123 2222'
      read_connection
      ${call}`;
    return runShell(body, {
      mode: 'check',
      needs: NEEDS,
      inputs: { SSHD: ['MaxSessions=4'] },
      path: `${process.env.PATH ?? ''}:/usr/sbin`,
    });
  }

  it('accepts an Include with a relative path', async () => {
    expect(await run('require_sshd', '', 'sshd_config.d')).toMatchObject({ exitCode: 0 });
  });

  it.each([
    ['AllowUsers', 'root deploy', 'root'],
    ['ClientAliveInterval', '5m', '60'],
    ['LogLevel', 'verbose', 'ERROR'],
  ])('accepts %s %s, which sshd -T spells differently, unless it is overridden', async (keyword, value, other) => {
    const [inputs, override] = [`SSHD=('${keyword}=${value}')`, `Match all\n${keyword} ${other}`];
    expect(await run(`${inputs}; require_sshd`, 'AllowUsers backup')).toMatchObject({ exitCode: 0 });
    expect((await run(`${inputs}; require_sshd`, override)).exitCode).not.toBe(0);
    expect((await run(`${inputs}; report_sshd`, `${keyword} ${value}`)).facts[`sshd.${keyword}`]).toBe(value);
    expect((await run(`${inputs}; report_sshd`, override)).facts[`sshd.${keyword}`]).toBe(other);
  });

  it.each(['LocalPort 2222', 'LocalAddress 10.0.0.123'])('reports what Match %s sets', async (match) => {
    const { facts } = await run('report_sshd', `Match ${match}\nMaxSessions 2`);
    expect(facts).toMatchObject({ sshd: 'ok', 'sshd.MaxSessions': '2' });
  });
});
