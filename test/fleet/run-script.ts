import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { listSecrets } from '../../src/modules/contract/secrets.ts';
import { assembleScript } from '../../src/modules/index.ts';
import { createLineReader } from '../../src/ssh/protocol/lines.ts';
import type { Inputs } from '../../src/ssh/protocol/target.ts';
import { buildAssignments } from '../../src/ssh/protocol/transport.ts';
import type { Fleet } from './host/fleet.ts';

/** The result of a script. */
export interface Ran {
  exitCode: number | null;
  changes: string[];
  facts: Record<string, string>;
}

/** A module's script to run on a host. It gets those of the secrets that it names; the others it names are empty. */
export interface ScriptAt {
  address: string;
  script: string;
  inputs: Inputs;
  secrets: Record<string, string>;
}

/**
 * Runs a script as the transport does, but without a worker. After `limitSeconds` it is killed with everything it
 * started. Throws if it prints a secret or a line that the worker couldn't parse.
 */
export async function runScript(
  fleet: Fleet,
  at: ScriptAt,
  mode: 'check' | 'apply' | 'read',
  limitSeconds = 300,
): Promise<Ran> {
  const { text } = assembleScript(at.script);
  const secrets = Object.fromEntries(listSecrets(text).map(({ name }) => [name, at.secrets[name] ?? '']));
  const variables = buildAssignments({ ...at.inputs, ...secrets, SECRET_NAMES: Object.keys(secrets) });
  const input = `{\nexec 2>&1\nexport KEYBUZZ_MODE=${mode}\n${variables}${text}}\n`;
  const limits = `-p RuntimeMaxSec=${limitSeconds} -p KillSignal=SIGKILL -p TimeoutStopSec=1`;
  const options = ['-i', fleet.sshKeyFile, '-o', `UserKnownHostsFile=${fleet.knownHostsFile}`, '-o', 'BatchMode=yes'];
  const command = `systemd-run -q --pipe --wait ${limits} bash -s`;
  const [program = '', ...rest] = fleet.enterNetns(['ssh', ...options, `root@${at.address}`, command]);
  const child = spawn(program, rest, { stdio: ['pipe', 'pipe', 'inherit'] });
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (part: string) => (output += part));
  child.stdin.on('error', () => undefined).end(input);
  const [exitCode] = (await once(child, 'close')) as [number | null];
  const reader = createLineReader();
  for (const line of output.split('\n')) reader.read(line);
  if (Object.values(at.secrets).some((secret) => output.includes(secret)))
    throw new Error(`${at.script} printed a secret.`);
  if (reader.malformed.length > 0) throw new Error(`${at.script} printed: ${JSON.stringify(reader.malformed)}`);
  return {
    exitCode,
    changes: reader.lines.flatMap((line) => (line.kind === 'change' ? [`${line.changeKind} ${line.target}`] : [])),
    facts: Object.fromEntries(reader.lines.flatMap((line) => (line.kind === 'fact' ? [[line.key, line.value]] : []))),
  };
}
