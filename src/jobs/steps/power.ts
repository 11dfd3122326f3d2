import * as z from 'zod';
import { RefusedError } from '../../core/errors.ts';
import { createRedact } from '../../core/secret.ts';
import type { Boot, CloudChange, CloudPreview, PowerNote } from '../../hetzner/index.ts';
import type { PowerWork } from '../../modules/contract/cloud.ts';
import { runRead } from '../../ssh/index.ts';
import { collectFacts } from './checks.ts';
import { refuseLockout } from './sshd-trial.ts';
import { OUTPUT_BYTES_MAX, plannedScript, requireProject, getSshTarget, type WorkerContext } from './worker-context.ts';

/** Timeout for asking a host, s: one that is shutting down may keep connections open without answering. */
const ASK_SECONDS = 10;

/** A note as stored in the log; `by` is the worker that wrote it. */
const StoredNote = z.object({
  action: z.enum(['reboot', 'reset', 'poweron']),
  newestAction: z.coerce.number().int().nonnegative(),
  boot: z.string(),
  atMs: z.coerce.number().int().positive(),
  by: z.string(),
});

const BootFacts = z.object({ boot: z.string().regex(/^[0-9a-f-]{36}$/), uptime: z.coerce.number().nonnegative() });

interface PowerTask {
  isApproved: (change: CloudChange) => Promise<boolean>;
  timeoutMs: number;
  /** The note of the first worker; undefined: none has begun yet. */
  note: Readonly<Record<string, string>> | undefined;
  /** Keeps the first note and returns it. Undefined: the change is not approved, or the work no longer runs. */
  writeNote: (
    note: Record<string, string>,
    change: CloudChange,
  ) => Promise<Readonly<Record<string, string>> | undefined>;
}

type Booting = Pick<PowerWork, 'host' | 'bootScript'>;

/** The facts about a host's boot; none if it doesn't respond. Uses a new connection: an old one may outlive the host. */
async function askBoot(context: WorkerContext, work: Booting, signal: AbortSignal): Promise<Record<string, string>> {
  const target = getSshTarget(context, work.host);
  context.pool.renew(target);
  const { outcome, lines } = await runRead(context.pool, target, {
    script: await plannedScript(context, work.bootScript),
    inputs: {},
    secrets: [],
    mode: 'read',
    timeoutSeconds: ASK_SECONDS,
    redact: createRedact(),
    signal,
    outputBytesMax: OUTPUT_BYTES_MAX,
  });
  signal.throwIfAborted();
  return outcome === 'ok' ? collectFacts(lines) : {};
}

function parseBoot(facts: Record<string, string>): Boot | undefined {
  const { data } = BootFacts.safeParse(facts);
  return data === undefined ? undefined : { id: data.boot, uptimeSeconds: data.uptime };
}

/** The current boot of a host, if it responds. */
export async function readBoot(context: WorkerContext, work: Booting, signal: AbortSignal): Promise<Boot | undefined> {
  return parseBoot(await askBoot(context, work, signal));
}

function readNote(written: Readonly<Record<string, string>> | undefined) {
  return written === undefined ? undefined : StoredNote.parse(written);
}

/** An adopted service would take the empty mount point for a new installation. */
function refuseMissingVolume(host: string, facts: Record<string, string>): void {
  const point = facts['disk.unmounted'];
  if (point === undefined) return;
  throw new RefusedError(`${point} is not mounted on ${host}, so an adopted service could start without its data.`, {
    code: 'KEYBUZZ_POWER_NO_VOLUME',
    fix: 'Mount it, then try again. If it is no longer used, remove it from /etc/fstab.',
  });
}

/**
 * Previews the power action. Throws like `Hetzner`, and RefusedError for a reboot that would lock us out or start a
 * service without its data. A hard reset is never refused.
 */
export async function previewPower(
  context: WorkerContext,
  work: PowerWork,
  written: Readonly<Record<string, string>> | undefined,
  signal: AbortSignal,
): Promise<CloudPreview> {
  const facts = await askBoot(context, work, signal);
  if (work.command === 'reboot') {
    refuseMissingVolume(work.host, facts);
    await refuseLockout(context, { host: work.host, inputs: {}, facts }, signal);
  }
  const boot = parseBoot(facts);
  const note = readNote(written);
  const seen = { ...(boot === undefined ? {} : { boot }), ...(note === undefined ? {} : { note }) };
  return requireProject(context).previewPower(work, seen, signal);
}

/** Starts or continues the power action. Throws like `Hetzner`. */
export async function performPower(
  context: WorkerContext,
  work: PowerWork,
  { note: written, writeNote, ...rest }: PowerTask,
  signal: AbortSignal,
): Promise<CloudChange[]> {
  const { worker: by, unreachableMs: silentMs, store } = context;
  const nowMs = () => store.clock.nowMs();
  async function note(own: PowerNote, change: CloudChange) {
    const atMs = Math.round(own.atMs);
    const written = { ...own, newestAction: `${own.newestAction}`, atMs: `${atMs}`, by };
    const kept = readNote(await writeNote(written, change));
    return kept === undefined ? undefined : { note: kept, isOurs: kept.by === by && kept.atMs === atMs };
  }
  const boot = () => readBoot(context, work, signal);
  const preconditions = { ...rest, boot, note, noted: readNote(written), nowMs, silentMs };
  return requireProject(context).power(work, preconditions, signal);
}
