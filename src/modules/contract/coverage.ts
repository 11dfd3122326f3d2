import * as z from 'zod';

// What a plan for several modules covers, and what it leaves out.

/** A module that a command for all of them goes without: why, and what to do about it. */
export const LeftOutModule = z.object({
  module: z.string(),
  reason: z.string(),
  fix: z.string(),
  /** It may be running, and KeyBuzz doesn't manage it. */
  isMissed: z.boolean().optional(),
});
export type LeftOutModule = z.infer<typeof LeftOutModule>;

/** What a host is part of. */
export const Membership = z.object({
  /** By module. */
  roles: z.record(z.string(), z.string()),
  /** The source of backups that has its data. */
  source: z.string().optional(),
  /** Its modules that the person may not check. */
  hidden: z.array(z.string()).optional(),
  isOrchestrator: z.boolean().optional(),
});
