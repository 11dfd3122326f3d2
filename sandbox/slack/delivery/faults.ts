import { SandboxError, type Json } from '../model.ts';
import { asText } from '../validation/blocks.ts';

/** `…-after-store` faults handle the request first, so the app can't know whether it worked. */
export type FaultKind =
  | '429'
  | '500'
  | 'html'
  | 'error'
  | 'reset'
  | 'reset-after-store'
  | 'timeout'
  | 'timeout-after-store'
  | 'too_many_websockets';

/** A fault to inject. */
export interface Fault {
  /** A Web API method, `upload`, `response_url`, `*` for all Web API methods, or `websocket` for new connections. */
  method: string;
  kind: FaultKind;
  /** How many matching requests to let through first; default: 0. */
  skip?: number;
  /** How many requests fail; default: 1. `Infinity`: until the fault is removed. */
  times?: number;
  /** Only requests about this channel id. */
  channel?: string;
  /** Only requests that post into a thread. */
  isReply?: true;
  /** For `429`; default: 1. */
  retryAfterS?: number;
  /** For `error`: Slack's code, for example `is_archived`. */
  error?: string;
}

/** How the HTTP server carries out a fault. */
export interface FaultEffect {
  /** `refuse` is for WebSockets: a disconnect frame instead of the greeting. */
  before?: 'cut' | 'hang' | 'refuse';
  after?: 'cut' | 'hang';
  answer?: { status: number; body: string; headers?: Record<string, string> };
}

/** The faults that aren't used up yet. */
export interface Faults {
  /** Adds a fault; the returned function removes it. */
  add: (fault: Fault) => () => void;
  /** The effect on this request, if any. Counts as used. */
  take: (method: string, params: Json) => FaultEffect | undefined;
}

function toEffect(fault: Fault): FaultEffect {
  switch (fault.kind) {
    case '429': {
      const headers = { 'retry-after': String(fault.retryAfterS ?? 1), 'content-type': 'application/json' };
      return { answer: { status: 429, body: '{"ok":false,"error":"ratelimited"}', headers } };
    }
    case '500':
      return { answer: { status: 500, body: 'Internal Server Error' } };
    case 'html':
      return { answer: { status: 200, body: '<html>Maintenance</html>' } };
    case 'error': {
      const body = JSON.stringify({ ok: false, error: fault.error ?? 'internal_error' });
      return { answer: { status: 200, body, headers: { 'content-type': 'application/json' } } };
    }
    case 'reset':
      return { before: 'cut' };
    case 'reset-after-store':
      return { after: 'cut' };
    case 'timeout':
      return { before: 'hang' };
    case 'timeout-after-store':
      return { after: 'hang' };
    case 'too_many_websockets':
      return { before: 'refuse' };
  }
}

export function createFaults(): Faults {
  let entries: { fault: Fault; left: number; spared: number }[] = [];
  return {
    add: (fault) => {
      if (fault.kind !== 'timeout' && (fault.method === 'websocket') !== (fault.kind === 'too_many_websockets')) {
        throw new SandboxError('bad_fault', `${fault.method} can't fail with ${fault.kind}.`);
      }
      const entry = { fault, left: fault.times ?? 1, spared: fault.skip ?? 0 };
      if (!(entry.left > 0)) throw new SandboxError('bad_fault', `times must be above 0, not ${String(fault.times)}.`);
      entries.push(entry);
      return () => {
        entries = entries.filter((each) => each !== entry);
      };
    },
    take: (method, params) => {
      const entry = entries.find(
        ({ fault }) =>
          (fault.method === method || (fault.method === '*' && method.includes('.'))) &&
          (fault.isReply === undefined || params.thread_ts !== undefined) &&
          (fault.channel === undefined || fault.channel === asText(params.channel ?? params.channel_id)),
      );
      if (!entry) return undefined;
      if (entry.spared > 0) {
        entry.spared -= 1;
        return undefined;
      }
      entry.left -= 1;
      if (entry.left <= 0) entries = entries.filter((each) => each !== entry);
      return toEffect(entry.fault);
    },
  };
}
