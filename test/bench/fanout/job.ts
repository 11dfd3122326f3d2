import { createHash } from 'node:crypto';
import { Secret } from '../../../src/core/secret.ts';
import { assembleScript } from '../../../src/modules/index.ts';
import type { AssembledScript, Inputs } from '../../../src/ssh/index.ts';
import { buildAssignments, buildSecretAssignments } from '../../../src/ssh/protocol/transport.ts';

/** One command for every host: as our script, and as the command line and stdin for other tools. */
export interface Job {
  script: AssembledScript;
  inputs: Inputs;
  secrets: readonly Secret[];
  /** What the others run: for `uptime` just that, for a script a bash that reads it from stdin. */
  command: string;
  stdin: string;
  /** Occurs once in the output of every host that responded. */
  mark: string;
}

/** `uptime`. A worker only runs scripts, so ours is one that execs it, as the login shell does for the others. */
export function uptimeJob(): Job {
  const text = 'main() {\n  exec uptime\n}\n\nmain "$@" </dev/null\n';
  const script = { text, hash: createHash('sha256').update(text).digest('hex') };
  return { script, inputs: {}, secrets: [], command: 'uptime', stdin: '', mark: 'load average' };
}

/** It opens nothing: no Redis runs on the hosts of these benches. */
const PASSWORD = 'bench-no-password';

/**
 * The status script of the redis module, which says on any host what Redis and Sentinel are doing there. Every tool sends
 * the same text; the others get its inputs and passwords as its first lines, as ours sends them.
 */
export function statusJob(): Job {
  const script = assembleScript('redis/status-server.sh');
  const names = ['REDIS_PASSWORD', 'SENTINEL_PASSWORD'];
  const inputs = { ADDRESS: '127.0.0.1', SERVER_ADDRESSES: [], SECRET_NAMES: names };
  const secrets = names.map((name) => new Secret(name, PASSWORD));
  const given = buildAssignments(inputs) + buildSecretAssignments(secrets);
  return {
    script,
    inputs,
    secrets,
    command: 'bash -s',
    stdin: `export KEYBUZZ_MODE=read\n${given}${script.text}`,
    mark: '::fact redis ',
  };
}
