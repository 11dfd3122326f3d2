import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import type { App } from '../../../src/modules/apps/manifests.ts';
import { APPS, PUBLIC } from './cluster.ts';

// A client of the apps that shares nothing with KeyBuzz's own probe, and never retries.

const TIMEOUT_MS = 10_000;
const INTERVAL_MS = 150;

/** Requests an app over a new connection. Resolves to its version, or to `failed: ` and the status or error. */
export function request(address: string, { host, health: path }: Pick<App, 'host' | 'health'>): Promise<string> {
  return new Promise((resolve) => {
    const fail = (error: unknown) => resolve(`failed: ${String(error)}`);
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const options = { host: address, path, headers: { host }, rejectUnauthorized: false, agent: false, signal };
    get(options, (response) => {
      text(response).then(
        (body) => (response.statusCode === 200 ? resolve(body.trim()) : fail(response.statusCode)),
        fail,
      );
    }).on('error', fail);
  });
}

/** What the apps' users saw. */
export interface Requests {
  count: number;
  /** `<app> failed: <why>`, for each request that did. */
  failed: string[];
  /** Each `<app> <version>` that responded, sorted. */
  versions: string[];
}

/** Requests every app through a public load balancer, several times a second, while `work` runs. */
export async function requestsWhile(work: () => Promise<void>): Promise<Requests> {
  const done = new AbortController();
  const answers: string[] = [];
  const clients = APPS.map(async (app) => {
    while (!done.signal.aborted) {
      answers.push(`${app.name} ${await request(PUBLIC['lb-keybuzz-1'], app)}`);
      await pause(INTERVAL_MS);
    }
  });
  try {
    await work();
  } finally {
    done.abort();
    await Promise.all(clients);
  }
  const failed = answers.filter((answer) => answer.includes('failed: '));
  const versions = [...new Set(answers)].filter((answer) => !failed.includes(answer)).sort();
  process.stdout.write(`${failed.length} of ${answers.length} requests failed\n`);
  return { count: answers.length, failed, versions };
}
