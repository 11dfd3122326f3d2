import * as z from 'zod';
import { createRedact } from '../../core/secret.ts';
import type { Boot, CloudChange, CloudPreview, PowerCheckpoint } from '../../hetzner/index.ts';
import type { PowerWork } from '../../modules/contract/cloud.ts';
import { runRead } from '../../ssh/index.ts';
import { collectFacts } from './checks.ts';
import { plannedScript } from './script-call.ts';
import { requireProject, getSshTarget, type WorkerContext } from './worker-context.ts';

/**
 * The timeout for reading a host's boot ID. A host that is shutting down may keep connections open without answering.
 */
const READ_SECONDS = 10;

/** A checkpoint as stored in the log; `by` is the worker that wrote it. */
const StoredCheckpoint = z.object({
  action: z.enum(['reset', 'poweron']),
  newestAction: z.coerce.number().int().nonnegative(),
  boot: z.string(),
  atMs: z.coerce.number().int().positive(),
  by: z.string(),
});

const BootFacts = z.object({ boot: z.string().regex(/^[0-9a-f-]{36}$/), uptime: z.coerce.number().nonnegative() });

interface PowerTask {
  isApproved: (change: CloudChange) => Promise<boolean>;
  timeoutMs: number;
  /** The checkpoint of the first worker. It is undefined if no worker has begun yet. */
  checkpoint: Readonly<Record<string, string>> | undefined;
  /** Keeps the first checkpoint and returns it. Returns undefined if the change is not approved, or the work no longer runs. */
  saveCheckpoint: (
    checkpoint: Record<string, string>,
    change: CloudChange,
  ) => Promise<Readonly<Record<string, string>> | undefined>;
}

type Booting = Pick<PowerWork, 'host' | 'bootScript'>;

/**
 * Reads the current boot of a host, if the host responds. It uses a new connection, because an old connection may seem
 * to be open after a reboot.
 */
export async function readBoot(context: WorkerContext, work: Booting, signal: AbortSignal): Promise<Boot | undefined> {
  const target = getSshTarget(context, work.host);
  context.pool.renew(target);
  const { outcome, lines } = await runRead(context.pool, target, {
    script: await plannedScript(context, work.bootScript),
    inputs: {},
    secrets: [],
    mode: 'read',
    timeoutSeconds: READ_SECONDS,
    redact: createRedact(),
    signal,
  });
  signal.throwIfAborted();
  const { data } = BootFacts.safeParse(outcome === 'ok' ? collectFacts(lines) : {});
  return data === undefined ? undefined : { id: data.boot, uptimeSeconds: data.uptime };
}

function readCheckpoint(written: Readonly<Record<string, string>> | undefined) {
  return written === undefined ? undefined : StoredCheckpoint.parse(written);
}

/** Previews the power action. Throws like `Hetzner`. */
export async function previewPower(
  context: WorkerContext,
  work: PowerWork,
  written: Readonly<Record<string, string>> | undefined,
  signal: AbortSignal,
): Promise<CloudPreview> {
  const boot = await readBoot(context, work, signal);
  const checkpoint = readCheckpoint(written);
  const seen = { ...(boot && { boot }), ...(checkpoint && { checkpoint }) };
  return requireProject(context).previewPower(work, seen, signal);
}

/** Starts or continues the power action. Throws like `Hetzner`. */
export async function performPower(
  context: WorkerContext,
  work: PowerWork,
  { checkpoint: written, saveCheckpoint: save, ...rest }: PowerTask,
  signal: AbortSignal,
): Promise<CloudChange[]> {
  const { worker: by, unreachableMs: silentMs, store } = context;
  const nowMs = () => store.clock.nowMs();
  async function saveCheckpoint(own: PowerCheckpoint, change: CloudChange) {
    const atMs = Math.round(own.atMs);
    const written = { ...own, newestAction: `${own.newestAction}`, atMs: `${atMs}`, by };
    const kept = readCheckpoint(await save(written, change));
    return kept === undefined ? undefined : { checkpoint: kept, isOurs: kept.by === by && kept.atMs === atMs };
  }
  const boot = () => readBoot(context, work, signal);
  const preconditions = { ...rest, boot, saveCheckpoint, earlier: readCheckpoint(written), nowMs, silentMs };
  return requireProject(context).power(work, preconditions, signal);
}
