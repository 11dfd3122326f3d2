import { unescape } from 'node:querystring';
import * as z from 'zod';
import type { Secret } from '../../core/secret.ts';

const TIMEOUT_MS = 10_000;

const NetworkError = z.object({ cause: z.object({ code: z.string().regex(/^\w{1,60}$/) }) });

/** The outcome of a POST. */
export interface Posted {
  /** "HTTP 500", "ENOTFOUND"; empty when it succeeded. */
  failure: string;
  /** The URL is wrong, so waiting won't help. */
  isRefused: boolean;
}

/** Posts plain text. It follows no redirect and reads no body. Errors aren't passed on, since they may quote the URL. */
export async function postText(target: Secret, body: string, timeoutMs = TIMEOUT_MS): Promise<Posted> {
  const url = new URL(target.reveal());
  const login = unescape(`${url.username}:${url.password}`);
  const headers = login === ':' ? {} : { authorization: `Basic ${Buffer.from(login).toString('base64')}` };
  // fetch refuses a URL with a login.
  url.username = '';
  url.password = '';
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    const response = await fetch(url, { method: 'POST', headers, body, redirect: 'manual', signal });
    await response.body?.cancel();
    const { ok, status } = response;
    return { failure: ok ? '' : `HTTP ${status}`, isRefused: !ok && status < 500 && ![408, 429].includes(status) };
  } catch (error) {
    const code = NetworkError.safeParse(error).data?.cause.code ?? 'no connection';
    return { failure: signal.aborted ? 'timeout' : code, isRefused: false };
  }
}
