export { readPrivateKey } from './connection/authentication.ts';
export { createSshPool, type SshPool, type SshPoolOptions } from './connection/pool.ts';
export { scanHostKey } from './connection/connect.ts';
export { keyMismatch } from './connection/host-errors.ts';
export {
  findKnownKeys,
  formatFingerprint,
  loadKnownHosts,
  openKnownHosts,
  parseKnownHosts,
  type HostKey,
  type KnownHosts,
  type KnownHostsFile,
} from './known-hosts/read.ts';
export { compareKey, readUserKeys } from './known-hosts/compare.ts';
export { writeHostKey } from './known-hosts/write.ts';
export { tryLogin, type Trial } from './trial-login.ts';
export { runRead, type ReadRequest } from './read.ts';
export {
  inspectDetached,
  startDetached,
  type StartRequest,
  type StartResult,
  type WorkState,
} from './detached/detached.ts';
export { followDetached, type FollowRequest } from './detached/follow.ts';
export type { ScriptResult } from './protocol/result.ts';
export { type ProtocolLine } from './protocol/lines.ts';
export {
  formatDirectoryName,
  LAST_LINE,
  RunKey,
  formatUnitName,
  type AssembledScript,
  type Inputs,
  type SshTarget,
} from './protocol/target.ts';
