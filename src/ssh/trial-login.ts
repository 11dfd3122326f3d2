import { Duplex, PassThrough } from 'node:stream';
import { HostError } from '../core/errors.ts';
import { createRedact } from '../core/secret.ts';
import { execScript } from './connection/exec-script.ts';
import type { SshPool } from './connection/pool.ts';
import { createOutputReader } from './protocol/output.ts';
import { toScriptResult, type ScriptResult } from './protocol/result.ts';
import type { SshTarget } from './protocol/target.ts';
import { buildAssignments, wrap } from './protocol/transport.ts';
import { endingOfEnd, endingOfError, type ReadRequest } from './read.ts';

const TIMEOUT_SECONDS = 30;

/** The outcome of a trial login. */
export interface Trial {
  /** Of the script that ran the second sshd. Unless it is `ok`, a refusal proves nothing. */
  result: ScriptResult;
  /** Why we could not run a command through that sshd, in a few words; undefined: we could. */
  refusal: string | undefined;
}

const REFUSALS: Readonly<Record<string, string>> = {
  KEYBUZZ_HOST_AUTH_REFUSED: 'sshd would reject its key',
  KEYBUZZ_HOST_KEY_MISMATCH: 'sshd would have another host key',
  KEYBUZZ_HOST_NO_COMMON_ALGORITHM: 'sshd would allow none of its algorithms',
};

const NO_CONNECTION = 'sshd would end the connection';

async function findRefusal(pool: SshPool, target: SshTarget, tunnel: Duplex): Promise<string | undefined> {
  const transport = wrap('', []);
  let output = '';
  const onData = (chunk: Buffer) => (output = `${output}${chunk.toString()}`.slice(-1024));
  try {
    await pool.execThrough(tunnel, target, { ...transport, onData, timeoutMs: TIMEOUT_SECONDS * 1000 });
    return output.includes(transport.marker) ? undefined : 'sshd would not run its commands';
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return REFUSALS[error.code] ?? NO_CONNECTION;
  }
}

/**
 * Logs in to a second sshd, which the script starts, with the same key and host key as always, and runs a command. The
 * script gets what we send on descriptor 3, and answers on descriptor 4.
 */
export async function tryLogin(
  pool: SshPool,
  target: SshTarget,
  { script, inputs, signal }: Pick<ReadRequest, 'script' | 'inputs' | 'signal'>,
): Promise<Trial> {
  const redact = createRedact();
  const reader = createOutputReader({ redact });
  const input = new PassThrough();
  const tunnel = new Duplex({
    read: () => undefined,
    write(chunk: Buffer, _, done) {
      if (input.writable) input.write(chunk);
      done();
    },
  });
  let login: Promise<string | undefined> | undefined;
  const ending = await execScript(pool, target, {
    ...wrap(`exec 3<&0 4>&1 1>&2\nexport KEYBUZZ_MODE=read\n${buildAssignments(inputs)}${script.text}`),
    input,
    isStdinOpen: true,
    redact,
    signal,
    timeoutMs: TIMEOUT_SECONDS * 1000,
    onStderr: (chunk) => reader.push(chunk),
    // sshd speaks first.
    onData(chunk) {
      tunnel.push(chunk);
      login ??= findRefusal(pool, target, tunnel);
      const hangUp = () => input.end();
      login.then(hangUp, hangUp);
    },
  }).then(
    (end) => endingOfEnd(end, { target, timeoutSeconds: TIMEOUT_SECONDS }),
    (error: unknown) => endingOfError(error, signal),
  );
  tunnel.push(null);
  tunnel.once('end', () => tunnel.destroy());
  return { result: toScriptResult(ending, reader.end()), refusal: await (login ?? NO_CONNECTION) };
}
