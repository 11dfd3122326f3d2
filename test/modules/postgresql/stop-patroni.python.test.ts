import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

const TO_ITSELF = '0 0 127.0.0.2:7000 127.0.0.2:40000';
const TO_PEER = '0 0 127.0.0.2:7000 127.0.0.3:40000';

describeWithPython()('stopping Patroni for a restart', () => {
  it.each([
    ["waits for a RAFT peer's next heartbeat, even if a reply lacks it", `${TO_ITSELF}\n${TO_PEER}`, 4],
    ["doesn't wait without a RAFT peer", TO_ITSELF, 0],
  ])('%s', async (_, connections, expected) => {
    const heartbeats = [100, 100, undefined, 110];
    let requests = 0;
    const peer = createServer((_, response) => response.end(JSON.stringify({ dcs_last_seen: heartbeats[requests++] })));
    await once(peer.listen(0, '127.0.0.3'), 'listening');
    const { port } = peer.address() as AddressInfo;
    const python = {
      'system.py': `def run(*command): return """${connections}"""`,
      'service.py': 'Unit.require_startable = lambda unit: None\nUnit.stop = lambda unit: print("::fact stopped yes")',
      'rest_api.py': `PATRONI_PORT = ${port}`,
    };
    const options = { module: 'postgresql', needs: ['lib.sh', 'python.sh', 'raft.py'], python };
    const script = `run_python raft.stop_patroni 'systemd|patroni.service|' 7000`;
    const result = await runShell(script, options).finally(() => peer.close());
    expect({ ...result, requests }).toMatchObject({ exitCode: 0, facts: { stopped: 'yes' }, requests: expected });
  });
});
