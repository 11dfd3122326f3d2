import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { loadInventory } from '../../../src/inventory/index.ts';
import { findMessages, readable } from '../../helpers/slack/messages.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { on } from '../volumes/volume.ts';

const HOST = 'vault-01';
const ADDRESS = 'http://localhost:8200/health';

describe('a URL of platform.yaml', () => {
  let real: LiveDeployment;
  let directory: string;
  const listFor = (host: string) =>
    writeFile(join(directory, 'platform.yaml'), `urls: { ${host}: [{ address: '${ADDRESS}' }] }`);
  const shown = (text: string) => {
    const find = () => findMessages(real.slack, 'services-1').find((one) => readable(one).includes(text));
    return real.slack.waitFor(find, 120_000, text);
  };

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'keybuzz-urls-'));
    const inventoryFile = join(directory, 'servers.tsv');
    await copyFile(join(import.meta.dirname, '../../../inventory/servers.tsv'), inventoryFile);
    await listFor(HOST);
    real = await openLiveDeployment({
      hosts: [HOST],
      inventoryFile,
      environment: { KEYBUZZ_MONITOR: 'services', KEYBUZZ_MONITOR_MS: '500' },
    });
    await on(real.fleet, HOST, 'command -v curl || { apt-get -qq update; apt-get -qqy install curl; }');
  });

  afterAll(async () => {
    await real.close();
    await rm(directory, { recursive: true });
  });

  it('alerts until it returns the expected status', async () => {
    await shown(`on ${HOST} refuses connections`);
    await on(real.fleet, HOST, 'mkdir /srv/api; systemd-run python3 -m http.server -b 127.0.0.1 -d /srv/api 8200');
    await shown(`on ${HOST} returns 404, not 200`);
    await on(real.fleet, HOST, 'touch /srv/api/health');
    await shown('Resolved after');
  });

  it('must belong to a host of the inventory', async () => {
    await listFor('vault-1');
    expect(() => loadInventory(join(directory, 'servers.tsv'))).toThrow('urls for vault-1');
  });
});
