import * as z from 'zod';
import { parseJson } from '../../core/json.ts';
import type { LogStore } from '../store/append.ts';
import { KEYBUZZ, openAuditLog } from './audit-log.ts';

/** One version of policy.yaml. */
const PolicyVersion = z.object({
  /** The SHA-256 of the file, as `sha256sum` prints it. */
  hash: z.string(),
  /** Each account with its person, such as `login apetit as anne`. */
  accounts: z.array(z.string()),
});
export type PolicyVersion = z.infer<typeof PolicyVersion>;

/**
 * Enters a policy into the audit log, unless it is the policy that was entered last. The entry names the accounts that
 * were added and removed since then. Throws ExternalError when Redis does not answer.
 */
export async function recordPolicy(store: LogStore, { hash, accounts }: PolicyVersion): Promise<void> {
  const key = store.keys.policy;
  async function propose() {
    const last = PolicyVersion.safeParse(parseJson((await store.redis.get(key)) ?? '')).data;
    if (last?.hash === hash) return undefined;
    const before = last?.accounts ?? [];
    const added = accounts.filter((account) => !before.includes(account));
    const removed = before.filter((account) => !accounts.includes(account));
    return {
      body: { type: 'policy.accepted', person: KEYBUZZ, fileHash: hash, added, removed },
      effect: { key, command: 'SET', args: [JSON.stringify({ hash, accounts })] },
    } as const;
  }
  // Nearly every call ends here, after one read.
  if ((await propose()) !== undefined) await openAuditLog(store).enter(propose);
}
