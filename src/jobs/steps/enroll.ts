import { HostError, RefusedError } from '../../core/errors.ts';
import type { EnrollStep } from '../../modules/contract/plan.ts';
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
import { toProblem, type Preview } from '../run/preview.ts';
import type { RunState } from '../run/state.ts';
import { getSshTarget, type WorkerContext } from './worker-context.ts';

/** How long a host may take to show its key, ms. */
const SCAN_MS = 10_000;

const NOTHING: Preview = { changes: [], diffs: [], problems: [], isUnreachable: false };

/** The host's key and the change that pins it; undefined when there is nothing to pin. Throws HostError. */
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

/** The key that would be pinned, as a change whose detail is its fingerprint: that is what gets approved. */
export async function previewEnroll(
  context: WorkerContext,
  state: RunState,
  step: EnrollStep,
  host: string,
): Promise<Preview> {
  // It stays left out: if it came back, it would void the approval of all others.
  const leftOut = state.preview?.leftOut?.find((problem) => problem.host === host);
  if (leftOut !== undefined) return { ...NOTHING, leftOut };
  try {
    const found = await scan(context, step, host);
    return found === undefined ? NOTHING : { ...NOTHING, changes: [found.change] };
  } catch (error) {
    const problem = toProblem(step.id, host, error);
    if (step.onlyNew && error instanceof HostError) return { ...NOTHING, leftOut: problem };
    return { ...NOTHING, problems: [problem], isUnreachable: true };
  }
}

/** Pins the approved key. Throws RefusedError when the host now shows another one. Safe to repeat. */
export async function writeApprovedKey(
  context: WorkerContext,
  state: RunState,
  step: EnrollStep,
  host: string,
): Promise<Change[]> {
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
}
