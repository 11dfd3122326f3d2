import * as z from 'zod';
import { HostError, RefusedError } from '../../core/errors.ts';
import { LocalStepBase } from '../../modules/contract/plan.ts';
import {
  compareKey,
  formatFingerprint,
  findKnownKeys,
  keyMismatch,
  loadKnownHosts,
  readUserKeys,
  writeHostKey,
  scanHostKey,
  type HostKey,
} from '../../ssh/index.ts';
import type { Change } from '../run/events.ts';
import { toProblem } from '../run/preview.ts';
import { getSshTarget, type WorkerContext, type LocalKind } from '../steps/worker-context.ts';

const EnrollStep = LocalStepBase.extend({
  kind: z.literal('enroll'),
  /** The step keeps every key that is pinned already, and leaves out the hosts that are unreachable. */
  onlyNew: z.boolean(),
});
export type EnrollStep = z.infer<typeof EnrollStep>;

declare module '../../modules/contract/plan.ts' {
  interface StepsByKind {
    enroll: EnrollStep;
  }
}

/** How long a host may take to show its key, ms. */
const SCAN_MS = 10_000;

/** Returns the host's key and the change that pins it, or undefined if there is nothing to pin. Throws HostError. */
async function scan(
  context: WorkerContext,
  step: EnrollStep,
  host: string,
): Promise<{ key: HostKey; change: Change } | undefined> {
  const target = getSshTarget(context, host);
  const { accepted, revoked } = findKnownKeys(loadKnownHosts(context.knownHostsFile), target);
  const [old] = accepted;
  if (step.onlyNew && old !== undefined) return undefined;
  const userKeys = await readUserKeys(context.userKnownHostsFile, target);
  const key = await scanHostKey(
    target,
    SCAN_MS,
    userKeys.flatMap((keys) => keys.accepted),
  );
  const isScanned = ({ keyBase64 }: HostKey) => keyBase64 === key.keyBase64;
  if (revoked.some(isScanned)) throw keyMismatch(target, { fingerprint: key.fingerprint, isRevoked: true });
  if (accepted.some(isScanned)) return undefined;
  const replaces = old === undefined ? '' : `, replaces ${formatFingerprint(Buffer.from(old.keyBase64, 'base64'))}`;
  const detail = `${key.type} ${key.fingerprint}${replaces}`;
  const kind = `${compareKey(key, userKeys)}-host-key`;
  return { key, change: { host, step: step.id, kind, target: target.address, detail } };
}

/** Fetches the SSH keys of hosts and pins them in known_hosts. The preview shows the fingerprints that people approve. */
export const enroll: LocalKind<EnrollStep> = {
  schema: EnrollStep,

  async preview({ context, state }, step, host) {
    // A host that was left out stays left out. If it came back, it would void the approval for all other hosts.
    const leftOut = state.preview?.leftOut?.find((problem) => problem.host === host);
    if (leftOut !== undefined) return { leftOut };
    try {
      const found = await scan(context, step, host);
      return { changes: found === undefined ? [] : [found.change] };
    } catch (error) {
      if (step.onlyNew && error instanceof HostError) return { leftOut: toProblem(step.id, host, error) };
      throw error;
    }
  },

  async apply({ context, state }, step, host) {
    const found = await scan(context, step, host);
    if (found === undefined) return [];
    const { key, change } = found;
    const approved = (state.approval ?? state.preview)?.changes ?? [];
    if (!approved.some((shown) => shown.host === host && shown.detail === change.detail)) {
      throw new RefusedError(`The SSH key of ${host} has changed since the approval.`, {
        code: 'KEYBUZZ_HOST_KEY_CHANGED',
        fix: 'Find out why before you enroll it again: someone may be intercepting the connection.',
      });
    }
    await writeHostKey(context.knownHostsFile, getSshTarget(context, host), key);
    return [change];
  },
};
