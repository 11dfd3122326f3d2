import { setTimeout as delay } from 'node:timers/promises';
import { Client } from 'hcloud-js';
import type { z } from 'zod';
import type { Secret } from '../core/secret.ts';
import { suggestFix, HetznerError, isLost } from './errors.ts';
import { computeWaitMs, readRateLimit, type RateLimit } from './rate-limit.ts';
import { ActionResponse, ErrorResponse, PageResponse, type ActionRequest } from './schemas.ts';

export interface HetznerSettings {
  token: Secret;
  /** Ends in /v1. */
  endpoint: string;
  /** Delay before the first retry of a read, ms; doubled for each further one. */
  retryMs: number;
  /** First interval for polling an action, ms. */
  pollMs: number;
  /** Timeout for a read with its retries, and for an action to finish, ms. */
  apiTimeoutMs: number;
  /** Awaited before each request for an action on a server. */
  announce?: ((request: ActionRequest) => Promise<void>) | undefined;
}

/** Shared by all sessions. */
export interface SharedState {
  rateLimit: RateLimit | undefined;
}

/** Ends when its signal aborts. Every method throws HetznerError, or the signal's reason. */
export interface ApiSession {
  /** Reads the field `key` of a response. Retries. */
  read<T>(path: string, key: string, schema: z.ZodType<T>): Promise<T>;
  /** Reads all pages of a list. Retries. */
  list<T>(path: string, key: string, schema: z.ZodType<T>, params?: Record<string, string>): Promise<T[]>;
  /** Requests a change and waits until its action has finished. Does not retry: the request may have succeeded. */
  act(request: (client: Client) => Promise<unknown>): Promise<void>;
  pause(ms: number): Promise<void>;
}

const REQUEST_MS = 15_000;
const RETRY_MS_MAX = 8_000;
const POLL_MS_MAX = 5_000;
const PER_PAGE = '50';

interface AxiosFault {
  message: string;
  code?: string;
  config?: { method?: string; url?: string };
  response?: { status: number; data: unknown; headers: Record<string, unknown> };
}

const readHeader = (headers: Readonly<Record<string, unknown>>, name: string): string => {
  const value = headers[name];
  return typeof value === 'string' ? value : '';
};

/** Drops the axios error itself: its configuration contains the token. */
function toHetznerError({ message, code = '', config, response }: AxiosFault): HetznerError {
  const request = `${(config?.method ?? 'get').toUpperCase()} ${config?.url ?? ''}`;
  const cause = new Error(`${code} ${message}`.trim());
  if (response === undefined) {
    const doubt = request.startsWith('GET ') ? '' : ' The request may still have succeeded.';
    const fix = `Check that the worker can reach HCLOUD_ENDPOINT.${doubt}`;
    const parts = { status: 0, reason: 'no_answer', correlationId: '', request, fix, cause };
    return new HetznerError(`Hetzner's API is unreachable: ${code || message}`, parts);
  }
  const parsed = ErrorResponse.safeParse(response.data);
  const reason = parsed.success ? parsed.data.error.code : 'no_json';
  const correlationId = readHeader(response.headers, 'x-correlation-id');
  const text = parsed.success ? parsed.data.error.message : 'the response is not from the API';
  const parts = { status: response.status, reason, correlationId, request, fix: suggestFix(reason), cause };
  return new HetznerError(`Hetzner's API returned an error: ${text}`, parts);
}

function unexpectedResponse(request: string, what: string): HetznerError {
  const fix = 'Update KeyBuzz, or report this: the API may have changed.';
  const parts = { status: 0, reason: 'not_understood', correlationId: '', request, fix };
  return new HetznerError(`Hetzner's API returned an unexpected response: ${what}`, parts);
}

function parse<T>(schema: z.ZodType<T>, value: unknown, request: string): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw unexpectedResponse(request, `${issue?.path.join('.') ?? ''}: ${issue?.message ?? ''}`);
}

/**
 * Replaces the error interceptor of hcloud-js, which loses status, code and correlation ID and throws a TypeError for
 * an HTML page. Also reads the rate limit from every response and passes the signal to every request.
 */
function openClient({ token, endpoint }: HetznerSettings, shared: SharedState, signal: AbortSignal): Client {
  const client = new Client({ token: token.reveal(), baseURL: endpoint, timeout: REQUEST_MS });
  const updateRateLimit = (headers: unknown) => {
    shared.rateLimit = readRateLimit(headers as Record<string, unknown>, performance.now()) ?? shared.rateLimit;
  };
  client.axios.interceptors.response.eject(0);
  // The API never redirects, and a redirect would leak the token.
  client.axios.defaults.maxRedirects = 0;
  client.axios.interceptors.request.use((config) => Object.assign(config, { signal }));
  client.axios.interceptors.response.use(
    (response) => {
      updateRateLimit(response.headers);
      return response;
    },
    (error: AxiosFault) => {
      if (error.response !== undefined) updateRateLimit(error.response.headers);
      return Promise.reject(toHetznerError(error));
    },
  );
  return client;
}

const isRetryable = (error: HetznerError) =>
  error.reason !== 'not_understood' && (isLost(error) || [409, 423, 429].includes(error.status));

/**
 * Deadlines are checked before each request, not after it: if this process was paused meanwhile, a timeout is not
 * Hetzner's fault, and there is one more attempt.
 */
export function openApiSession(settings: HetznerSettings, shared: SharedState, signal: AbortSignal): ApiSession {
  const client = openClient(settings, shared, signal);
  const pause = (ms: number) =>
    delay(ms, undefined, { signal }).catch((error: unknown) => {
      // The timer's own AbortError lacks the signal's reason.
      signal.throwIfAborted();
      throw error;
    });

  /** Sends a request as soon as the rate limit allows it. */
  async function send<T>(request: () => Promise<T>): Promise<T> {
    const waitMs = computeWaitMs(shared.rateLimit, performance.now());
    if (waitMs > 0) await pause(waitMs);
    signal.throwIfAborted();
    try {
      return await request();
    } finally {
      signal.throwIfAborted();
    }
  }

  async function retry<T>(request: () => Promise<T>): Promise<T> {
    const deadlineMs = performance.now() + settings.apiTimeoutMs;
    for (let waitMs = settings.retryMs; ; waitMs = Math.min(2 * waitMs, RETRY_MS_MAX)) {
      const isLast = performance.now() + waitMs > deadlineMs;
      try {
        return await send(request);
      } catch (error) {
        if (isLast || !(error instanceof HetznerError) || !isRetryable(error)) throw error;
        await pause(waitMs * (0.5 + Math.random() / 2));
      }
    }
  }

  const get = (path: string, params: Record<string, string>) =>
    retry(async () => (await client.axios.get<Record<string, unknown>>(path, { params })).data);

  async function waitForAction(action: ActionResponse): Promise<void> {
    const deadlineMs = performance.now() + settings.apiTimeoutMs;
    let now = action;
    for (let waitMs = settings.pollMs; now.status === 'running'; waitMs = Math.min(1.5 * waitMs, POLL_MS_MAX)) {
      await pause(waitMs);
      const isLast = performance.now() > deadlineMs;
      now = parse(ActionResponse, await retry(() => client.actions.get(action.id)), `GET /actions/${action.id}`);
      if (isLast && now.status === 'running') throw actionError(now, 'timeout', 0, 'timeout');
    }
    if (now.status === 'error') throw actionError(now, now.error?.message ?? 'unknown', 422, now.error?.code ?? '');
  }

  return {
    pause,
    async read(path, key, schema) {
      return parse(schema, (await get(path, {}))[key], `GET ${path}`);
    },
    async list(path, key, schema, params = {}) {
      const all = [];
      for (let page: number | null = 1; page !== null;) {
        const data: unknown = await get(path, { ...params, page: String(page), per_page: PER_PAGE });
        const entries = (data as Record<string, unknown>)[key];
        if (!Array.isArray(entries)) throw unexpectedResponse(`GET ${path}`, `${key} is missing`);
        all.push(...entries.map((entry) => parse(schema, entry, `GET ${path}`)));
        page = parse(PageResponse, data, `GET ${path}`).meta.pagination.next_page;
      }
      return all;
    },
    async act(request) {
      await waitForAction(parse(ActionResponse, await send(() => request(client)), 'an action'));
    },
  };
}

function actionError({ id, command }: ActionResponse, text: string, status: number, reason: string): HetznerError {
  const parts = { status, reason, correlationId: '', request: `action ${id} ${command}`, fix: suggestFix(reason) };
  return new HetznerError(`Hetzner's action ${command} failed: ${text}`, parts);
}

/** Throws HetznerError unless it is a valid ID: hcloud-js puts IDs into the URL unchecked. */
export function validateId(id: number): number {
  if (Number.isSafeInteger(id) && id > 0) return id;
  throw unexpectedResponse('an ID', `${id} is not a valid ID`);
}
