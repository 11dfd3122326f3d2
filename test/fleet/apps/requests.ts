import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import type { App } from '../../../src/modules/apps/manifests.ts';
import { APPS, PUBLIC } from './cluster.ts';

// A client of the apps that shares nothing with KeyBuzz's own probe, and never retries.

const TIMEOUT_MS = 10_000;
/** 20 requests a second. */
const INTERVAL_MS = 50;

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

/** Requests the apps in turn while `work` runs, however slow they are; by default through a public load balancer. */
export async function requestsWhile(
  work: () => Promise<unknown>,
  apps: readonly Pick<App, 'name' | 'host' | 'health'>[] = APPS,
  address = PUBLIC['lb-keybuzz-1'],
): Promise<Requests> {
  const sent: Promise<string>[] = [];
  const timer = setInterval(() => {
    sent.push(...apps.map(async (app) => `${app.name} ${await request(address, app)}`));
  }, INTERVAL_MS * apps.length);
  await work().finally(() => clearInterval(timer));
  const answers = await Promise.all(sent);
  const failed = answers.filter((answer) => answer.includes('failed: '));
  const versions = [...new Set(answers)].filter((answer) => !failed.includes(answer)).sort();
  process.stdout.write(
    `${apps.map(({ name }) => name).join(', ')}: ${failed.length} of ${answers.length} requests failed\n`,
  );
  return { count: answers.length, failed, versions };
}
