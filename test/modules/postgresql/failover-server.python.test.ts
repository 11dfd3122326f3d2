import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

/**
 * Fails over from `a`, which has these streams, the best first. Patroni calls the nodes node-1 to node-3. The node at
 * the address `damaged` has read a damaged page.
 */
function failOver(streams: string[], damaged = 'none') {
  const python = `
import json
class Node: config, superuser, login = "{}", "postgres", None
def is_primary(address): return True
def find_other_primary(): return "10.0.0.2"
def takes_writes(address): return True
def read_name(address): return "node-" + address[-1]
def query(address, *arguments):
    if arguments[-1] == STREAMS_SQL: return [[name] for name in ${JSON.stringify(streams)}]
    return [["t"]] if arguments[-1] == DAMAGED_SQL and address == "${damaged}" else []
def request_promotion(path, login, **names):
    fact("request", json.dumps(names))
    return 200, ""`;
  return runShell('PYTHON_FILES[life_cycle.py]+=$1; node_leave', {
    module: 'postgresql',
    needs: ['lib.sh', 'node.sh'],
    args: [python],
    inputs: {
      HOST: 'a',
      ADDRESS: '10.0.0.1',
      SERVER_ADDRESSES: ['10.0.0.1', '10.0.0.2', '10.0.0.3'],
      PROXY_ADDRESSES: ['10.0.0.11'],
      DATABASE: 'shop',
    },
    secrets: { POSTGRES_PASSWORD: 'password-of-the-test', APP_PASSWORD: 'password-of-the-test' },
  });
}

describeWithPython()('a primary that leaves', () => {
  const OUTSIDERS = ['barman_receive_wal', 'Debezium Streaming', '', 'node-2|copy', 'node-2 copy', '*', 'node-1'];

  it('chooses the best replica, though other streams are ahead of it', async () => {
    const { exitCode, facts } = await failOver([...OUTSIDERS, 'node-3', 'node-2']);
    expect([exitCode, facts.request]).toEqual([0, '{"leader": "node-1", "candidate": "node-3"}']);
  });

  it('passes over a replica that has read a damaged page', async () => {
    const { facts } = await failOver(['node-3', 'node-2'], '10.0.0.3');
    expect(facts.request).toBe('{"leader": "node-1", "candidate": "node-2"}');
  });

  it('refuses when none of the streams is a replica', async () => {
    const { exitCode, facts } = await failOver(OUTSIDERS);
    expect([exitCode, facts.reason, facts.request]).toEqual([
      69,
      'No replica without damaged pages is streaming from a.',
      undefined,
    ]);
  });
});
