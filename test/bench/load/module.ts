import { sha256 } from '../../../src/core/hash.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import type { Plan } from '../../../src/modules/contract/plan.ts';
import type { AssembledScript } from '../../../src/modules/index.ts';

/** What the hosts of hosts.ts know: `load/work.sh` and `load/status.sh`. */
export function assembleLoad(script: string): AssembledScript {
  const text = `# Script: ${script}\nmain() {\n  :\n}\n\nmain "$@" </dev/null\n`;
  return { text, hash: sha256(text) };
}

/** A module whose hosts are all of the inventory, and whose work only takes time. */
export const load: Module = {
  name: 'load',
  number: 0,
  title: 'Load',
  requires: [],
  operations: { deploy: () => [] },
  locks: [],
  credentials: [],
  checks: [
    {
      id: 'answers',
      title: 'Every host responds',
      failure: 'A host does not respond',
      criterion: 'all of them',
    },
  ],
  hosts: (inventory) => inventory.hosts,
  probes: (inventory) =>
    inventory.hosts.map(({ name }) => ({
      host: name,
      script: 'load/status.sh',
      inputs: {},
      timeoutSeconds: 30,
    })),
  guard: () => Promise.resolve(),
  assess: (_inventory, answers) => {
    const silent = answers.filter(({ outcome }) => outcome !== 'ok').map(({ host }) => host);
    const answer = silent.length === 0 ? 'pass' : 'unknown';
    const text = silent.slice(0, 5).join(', ');
    return [{ check: 'answers', answer, value: `${answers.length - silent.length}`, text }];
  },
};

/** Checks every host of the inventory once. */
export const STATUS_PLAN: Plan = {
  title: 'status load',
  verb: 'status',
  subject: 'load',
  module: 'load',
  steps: [{ kind: 'checks', id: 'checks', title: 'Check all hosts', risk: 'none', must: [], deadlineSeconds: 0 }],
  locks: [],
};

/** One detached change on one host, in pieces of equal length. Each piece reports progress. */
export function planOfWork(host: string, pieces: number, pieceMs: number): Plan {
  return {
    title: 'deploy load',
    verb: 'deploy',
    subject: 'load',
    isInstallation: true,
    module: 'load',
    steps: [
      {
        kind: 'script',
        id: 'work',
        title: 'Take time',
        risk: 'disruptive',
        mode: 'change',
        script: 'load/work.sh',
        scriptHash: assembleLoad('load/work.sh').hash,
        order: 'together',
        work: [{ host, inputs: { PIECES: String(pieces), PIECE_MS: String(pieceMs) } }],
        timeoutSeconds: Math.ceil((pieces * pieceMs) / 1000) + 600,
        gateSeconds: 0,
      },
    ],
    locks: [`load-${host}`],
  };
}
